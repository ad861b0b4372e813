// Rows that wait for the watermark, and then leave in the order of time, partition and position. The order does not
// depend on when they arrived. The rows are kept in a StateStore, in buckets of 65 ms, and only the bucket that is
// being read has to fit in memory.
#pragma once
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "engine/aggregate.h"
#include "engine/spill/state_store.h"

namespace rs {
struct TimedRow {
  int64_t time = 0;  // In microseconds since 1970.
  uint64_t partition = 0, sequence = 0;
  std::string_view line = {}, key = {};  // These decide only between rows whose source has not numbered them.
  auto operator<=>(const TimedRow&) const = default;
};

// A row is stored as an entry with a body (docs/internals/formats/payload.md), which has at least this size.
constexpr size_t kShortestTimedRowBody = 10;
void put_timed_row_body(const TimedRow& row, std::string* body);
void put_timed_row(const TimedRow& row, std::string* payload);
// Removes the first entry from *payload, to which the result refers. nullopt: it is malformed.
std::optional<TimedRow> take_timed_row(std::string_view* payload);

class RowQueue {
 public:
  explicit RowQueue(Scratch* scratch) : buckets_(scratch) {}

  // These two may not be called between a call of take() that returned a row and the one that returns none.
  Status add(int64_t time, std::string_view entry);
  StatusOr<bool> snapshot_step(const AggregateState::Groups& sink);

  // Removes the first row, if the watermark has passed its time. The row is valid until the next call.
  StatusOr<std::optional<TimedRow>> take(int64_t watermark);
  Status drop_before(int64_t watermark);
  void share_with(RowQueue* empty) { buckets_.share_with(&empty->buckets_); }  // See AggregateState.
  size_t bytes() const { return buckets_.bytes() + bucket_.size(); }

 private:
  Status open_bucket(int64_t watermark);

  StateStore buckets_;
  std::string bucket_;
  std::vector<TimedRow> due_;  // They refer to bucket_. The first one is at the back.
};
}  // namespace rs
