// Copies the pending tables of a position from one snapshot (docs/internals/design/postgres.md#copies).
#pragma once
#include <deque>
#include <memory>
#include <string>

#include "connectors/capture/change_writer.h"

namespace rs::postgres {
class TableCopier {
 public:
  // The arguments must outlive it.
  TableCopier(FollowedTables* tables, ChangeWriter* writer, ReadPosition* position)
      : tables_(*tables), writer_(*writer), position_(*position) {}

  // Takes a snapshot that is open at `lsn`, and the argument and the result of its lock(). The tables must have been
  // reviewed after that.
  Status begin(std::unique_ptr<Snapshot> snapshot, Lsn lsn, const std::vector<TableName>& locked,
               const std::vector<TableState>& seen);
  Lsn lsn() const { return snapshot_ != nullptr ? lsn_ : 0; }  // It is zero unless a snapshot is open.
  // Adds a row to the batch, or goes on to the next table. Returns false if the server has been silent.
  StatusOr<bool> step();
  Status yield_locks() { return snapshot_ != nullptr ? snapshot_->yield_locks() : Ok(); }

  // A copy cannot continue after a crash if changes of its table wait in memory.
  bool can_continue() const { return !writer_.has_deferred(position_.partial); }
  void end_if_disturbed();  // Ends the snapshot if one of its tables has to be copied from a later one.
  void end();

 private:
  Status begin_table(size_t index);
  void end_table(size_t index);

  FollowedTables& tables_;
  ChangeWriter& writer_;
  ReadPosition& position_;
  std::unique_ptr<Snapshot> snapshot_;
  Lsn lsn_ = 0;
  std::deque<size_t> waiting_;  // The indexes of its tables that have not ended.
  bool is_copying_ = false;     // The first of them.
  Cells cells_;
};

// The tables that the next snapshot has to lock.
std::vector<TableName> tables_to_copy(const FollowedTables& tables);
}  // namespace rs::postgres
