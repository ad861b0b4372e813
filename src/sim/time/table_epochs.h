// The reference for a temporal join of two followed logs (T9). Its result depends on which rows of the table had been
// read when an event was released, so it follows from the epochs that the pacer has recorded.
//
// An event must meet the table as it was at the end of one epoch, and not of an epoch before its own.
//   asof TIME  By that epoch, a version must have come that is later than the event by more than the delay. Otherwise
//              the event must meet the whole table, because the table is complete before it counts as idle.
//   asof now   The table has the rows with which the job began, and an event never meets an older table than an earlier
//              event of its key did. Unless a task before the join has restarted, the epoch is that of the event.
#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "engine/graph.h"
#include "engine/log/task_log.h"
#include "sim/time/timed_query.h"

namespace rs::sim {
class TableEpochs {
 public:
  // Each input of the query has one partition, and each event yields at least one line, which begins with its id.
  // The table's log has `first_bytes` when the job starts.
  TableEpochs(TimedQuery query, uint64_t first_bytes);

  void recorded(const SourceRecord& record);
  void restarted(const TaskSpec& task) { may_wait_ |= task.right_from == 0 && !task.sink; }
  // Returns the permitted result that is closest to `output`.
  Expected result(const LateIds& late, const std::string& output) const;

 private:
  struct Read {
    std::array<size_t, 2> rows = {};  // Of each input, in this epoch and all earlier ones.
  };
  std::vector<size_t> table_sizes_for(size_t event) const;

  const TimedQuery query_;
  const TimedPartition &events_, &table_;
  const size_t first_rows_;
  std::map<Epoch, Read> epochs_;
  bool may_wait_ = false;  // A restart forgets when the table was last read to its end.
};
}  // namespace rs::sim
