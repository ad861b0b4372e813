// The rows that the server of a sink has rejected, from their discovery until the quarantine has them (E21,
// docs/internals/design/connectors.md#rejected-rows). They are kept in the sink's log, so that every replay of their
// epoch omits them.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "engine/log/task_log.h"
#include "engine/sink.h"
#include "engine/task/repair.h"

namespace rs {
// One chunk of an epoch as it was given to the sink.
struct WrittenChunk {
  Chunk whole;        // It still has the rejected rows.
  uint64_t copy = 0;  // See RejectedRecord::Row.
};

// Sets `copy`, which tells equal chunks apart.
std::vector<WrittenChunk> number_copies(std::vector<Chunk> chunks);

class RejectedRows {
 public:
  RejectedRows() = default;
  // `repair` must outlive this.
  RejectedRows(Log* log, std::map<Epoch, LoggedRejected> logged, InputRepair* repair)
      : log_(log), repair_(repair), epochs_(std::move(logged)) {}

  // Describes a row that the sink has reported. `row` refers to remaining(chunk), and the result to the whole chunk.
  // `where` is its origin.
  struct Found {
    RejectedRecord::Row row;
    std::string line, where;
    bool was_repaired = false;  // The sink has rejected what the repair made of it.
  };
  StatusOr<Found> locate(const Graph& graph, const WrittenChunk& chunk, const RejectedRow& row) const;
  // Logs them, in place of any earlier record of the same rows. A row without a text is to be repaired (E24).
  void add(Epoch epoch, std::vector<RejectedRecord::Row> rows);
  // Forgets the rows whose chunk is not among these. Only a replay that skips missing input has other chunks.
  void keep_only(Epoch epoch, const std::vector<WrittenChunk>& chunks);
  bool is_durable() const;  // If false, no epoch may be committed yet.

  // Returns the chunk without its rejected rows, or with what the repair makes of them. It may have no bytes left.
  StatusOr<Chunk> remaining(const WrittenChunk& chunk) const;
  std::vector<Chunk> for_quarantine(Epoch epoch, TaskId sink) const;

  Epoch none_through(Epoch limit) const;  // The last epoch, up to `limit`, through which there are no rows.
  void forget_through(Epoch epoch);
  uint64_t first_position() const;  // The log must keep its records from here on. UINT64_MAX: it need keep none.

 private:
  std::vector<const RejectedRecord::Row*> rows_of(const WrittenChunk& chunk) const;  // In the order of their bytes.
  std::string replacement(const RejectedRecord::Row& row, const Chunk& whole) const;
  void write_record(LoggedRejected* logged);

  Log* log_ = nullptr;
  InputRepair* repair_ = nullptr;
  std::map<Epoch, LoggedRejected> epochs_;  // The rows of each are sorted by chunk, copy and offset.
  uint64_t last_position_ = 0;              // Of the last record that this incarnation has written.
};

// The row of the quarantine, and the error of a job that has none.
std::string quarantine_text(const RejectedRows::Found& found, const Status& why, std::vector<std::string> key);
Status rejection_error(const Graph& graph, const RejectedRows::Found& found, const Status& why);
}  // namespace rs
