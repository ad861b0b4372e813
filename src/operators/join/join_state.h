// The rows that a join keeps, and what it emits when they expire (docs/internals/design/joins.md#buckets).
//
// Rows are grouped into buckets. Without a bound in time, a bucket is a key. With `within`, it is a key and a span of
// time so wide that the matches of a row lie in two buckets. After a window, it is a key and the number of a window.
// A bucket holds records: a length, the row's time if the join has a bound, and the row's typed values.
#pragma once
#include <array>
#include <cstdint>
#include <cstring>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "engine/spill/state_store.h"
#include "format/text/short_copy.h"
#include "operators/aggregate/passive_state.h"
#include "operators/join/bucket_pages.h"
#include "operators/join/epoch_output.h"
#include "operators/join/specs.h"

namespace rs::joins {
// Beside the rows of each side, a left join keeps marks. A mark is the time of a right row, stored under a bucket of
// the left side in which that row has found a match. A mark covers the beginning or the end of its bucket, so two of
// them say as much as all.
constexpr size_t kMarks = 2;
constexpr std::string_view kUntimedMark = {"\0", 1};

struct JoinRecord {
  int64_t time = 0;
  std::string_view values = {};
};

// Removes the first record from *records, which are known to be well formed.
inline JoinRecord take_record(std::string_view* records, bool is_timed) {
  uint64_t size = 0;
  const char* const at = aggregate::get_varint(records->data(), records->data() + records->size(), &size);
  RS_CHECK(at != nullptr, "a record begins with its length");
  JoinRecord record{.values = {at, size}};
  records->remove_prefix(static_cast<size_t>(at - records->data()) + size);
  if (!is_timed) return record;
  std::memcpy(&record.time, at, sizeof record.time);
  record.values.remove_prefix(sizeof record.time);
  return record;
}
std::string_view timed_record(int64_t time, std::string_view values, std::string* buffer);

// The size of the first record, or 0 if it is malformed.
size_t checked_record_bytes(std::string_view records, bool is_timed);

class JoinState final : public aggregate::SteppedState {
 public:
  using Watermarks = std::array<int64_t, 2>;  // By side.

  JoinState(const JoinSpec& spec, Scratch* scratch);  // The spec must outlive the state.

  Status fold(std::string_view payload) override;
  Status restore_progress(const TimeProgress& progress) override;
  bool share_with(AggregateState* empty) override;
  size_t keys() const override { return stores_[kLeftSide].keys() + stores_[kRightSide].keys(); }
  size_t bytes() const override;
  int64_t next_due() const;  // No bucket expires before this watermark.

  Watermarks watermarks_of(const TimeProgress& progress) const;
  int64_t span_of(int64_t time) const;  // The number of the bucket, with `within`.
  rows::WindowAssigner& windows() { return *windows_; }
  // The name of a bucket in the stores. It refers to `key` or to *buffer.
  StateStore::Key bucket(std::string_view key, int64_t number, std::string* buffer) const;

  // `part` is a side or kMarks. Values that a store has returned are valid until make_room().
  StateStore& store(size_t part) { return stores_[part]; }
  BucketPages& pages(size_t side) { return pages_[side]; }
  void add(size_t part, const StateStore::Key& bucket, std::string_view records);
  void put_entry(size_t part, std::string_view bucket, std::string_view records, std::string* payload) const;
  bool add_mark(const StateStore::Key& bucket, int64_t time);  // Returns false if it tells nothing new.
  Status make_room();
  Status make_room_on(size_t side);
  // Visits the next few MiB of left rows, and returns true after the last ones. See StateStore::scan_step().
  StatusOr<bool> scan_left_step(const std::function<void(std::string_view bucket, std::string_view records)>& visit);

  // Deletes what no later row can match, and emits closed windows and unmatched left rows unless `out` is null. Returns
  // false if the step is full, and must then be called again before anything else.
  StatusOr<bool> expire(const Watermarks& watermarks, EpochOutput* out);

  void emit_pair(std::string_view left, std::string_view right, EpochOutput* out) const {
    TextBuffer& line = out->line();
    if (!bounds_.empty()) line.append(bounds_);
    const size_t bytes = left.size() + 1 + right.size();
    char* const tab = copy_short(left, line.room(bytes));
    *tab = '\t';
    copy_short(right, tab + 1);
    line.added(bytes);
    out->end_line();
  }
  void emit_unmatched(std::string_view left, EpochOutput* out) const { emit_pair(left, right_nulls_, out); }

 private:
  static constexpr size_t kStores = 5;  // Those of the three parts, and then the later pages of each side.
  StateStore& store_at(size_t index) const {
    return index <= kMarks ? stores_[index] : pages_[index - kMarks - 1].store();
  }
  void clear_side(size_t side);
  std::string_view key_of(std::string_view bucket) const;
  int64_t due_of(size_t part, std::string_view bucket, std::string_view records) const;
  StatusOr<bool> visit_step(const Groups& sink) const override;
  Status erase_due(size_t part, int64_t watermark);
  StatusOr<bool> expire_at_end(const Watermarks& watermarks, EpochOutput* out);
  StatusOr<bool> expire_left_rows(int64_t watermark, EpochOutput* out);
  void expire_left_page(const BucketPages::DuePage& page, int64_t watermark, EpochOutput* out);
  StatusOr<bool> close_windows(int64_t watermark, EpochOutput* out);
  void open_window_bucket(const BucketPages::DuePage& left);
  bool turn_window_page();

  const JoinSpec& spec_;
  const bool is_timed_;
  const int64_t span_micros_;
  const std::string right_nulls_;
  std::optional<rows::WindowAssigner> windows_;
  mutable std::array<StateStore, 3> stores_;  // A snapshot moves their cursors.
  mutable std::array<BucketPages, 2> pages_;
  mutable size_t snapshot_store_ = 0;
  bool has_scanned_first_pages_ = false;  // See scan_left_step().

  // The bucket of a window that is being emitted, and one page of each side.
  std::array<uint32_t, 2> window_pages_ = {};
  std::string window_bucket_, bounds_, left_records_, right_records_;
  std::string_view unpaired_;  // The end of left_records_.
};
}  // namespace rs::joins
