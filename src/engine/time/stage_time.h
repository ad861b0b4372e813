// Time in a DURABLE task: the progress of its inputs (T4), what its ENDs carry, and the clocks of a clock task (T7). In
// a plan of revision 0, any DURABLE task can have a clock, which treats all of its rows as one partition.
#pragma once
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "engine/graph.h"
#include "engine/log/former_state.h"
#include "engine/log/task_log.h"
#include "engine/time/clock_sets.h"
#include "engine/time/deadline.h"

namespace rs {
class StageTime {
 public:
  StageTime(const Graph& graph, const TaskSpec& spec);  // Both must outlive it.

  Status restore(const TimeRecord& record);
  // Starts at the lowest of the former clocks. No receiver has closed anything beyond any of them.
  Status inherit(std::span<const FormerTime> former);

  bool has_clock() const { return clocks_.has_value(); }
  // The clocks for the next rows of an epoch. They are valid until end_epoch().
  SetClocks clocks(const std::optional<ChunkPartition>& partition, const ClosedEpoch& closed);
  // The partition of what the task makes of rows of this one.
  std::optional<ChunkPartition> output_partition(std::optional<ChunkPartition> input) const;
  FiredTimers* timers() { return &timers_; }
  // Tells the outputs without a clock the epoch's time, from which they infer missing years. It also numbers their
  // rows, so that rows of equal times keep their order.
  SetClocks with_arrival(SetClocks clocks, const ClosedEpoch& closed);
  const TimeProgress& progress() const { return progress_; }
  // The progress after an epoch whose channels have reached `reached`. It never goes back.
  TimeProgress after(const TimeProgress& reached) const { return furthest(progress_, reached); }

  // Returns what the epoch's commit holds. `watermarks` are those of the outputs as if the task held no rows back and
  // had no clock. The last argument is StatefulOperator::oldest_open_time().
  std::optional<TimeRecord> end_epoch(const ClosedEpoch& closed, std::vector<int64_t> watermarks,
                                      int64_t oldest_open_time = kEndOfTime);
  std::optional<TimeRecord> for_snapshot() const;
  TimeReport report() const;
  // Adds the clocks of this task to the deadline of its receivers. The next epoch must have no rows.
  Deadline deadline(const Deadline& later);

 private:
  Status inherit_set(std::span<const FormerTime> former, size_t set);
  uint64_t own_results() const;
  int64_t oldest_time(const InputStatus& input, int64_t oldest_open_time) const;
  std::vector<PartitionInfo> partitions_of(const InputStatus& status) const;
  void advance_clocks(const InputStatus& status);
  std::vector<PartitionStatus> output_partitions(const InputStatus& input, int64_t oldest) const;

  const Graph& graph_;
  const TaskSpec& spec_;
  const ResultTiming timing_;
  const bool shares_partitions_, is_ordered_;  // See time_paths.h.
  TimeProgress progress_;
  std::optional<ClockSets> clocks_;
  std::map<uint64_t, std::string> names_;  // The names of the listed partitions that have had rows.
  FiredTimers timers_;
  std::optional<InputStatus> last_status_;  // With clocks: that of the last epoch of this incarnation.
  std::optional<Deadline> own_deadline_;    // When those clocks change, for this deadline of a pause.
  PartitionClock arrival_{.runs = false, .numbers_rows = false};
};
}  // namespace rs
