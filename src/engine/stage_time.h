// Time in a DURABLE task: the progress of its inputs (T4), and the clock of an output whose times are first computed in
// this task (T7). That clock treats all of the task's rows as one partition.
#pragma once
#include <optional>
#include <span>
#include <vector>

#include "engine/former_state.h"
#include "engine/graph.h"
#include "engine/task_log.h"
#include "engine/time/clock_sets.h"

namespace rs {
class StageTime {
 public:
  StageTime(const Graph& graph, const TaskSpec& spec);  // Both must outlive it.

  Status restore(const TimeRecord& record);
  // Starts at the lowest of the former clocks. No receiver has closed anything beyond any of them.
  Status inherit(std::span<const FormerTime> former);

  bool has_clock() const { return clocks_.has_value(); }
  SetClocks clocks();  // They are valid until end_epoch().
  // Tells the outputs without a clock the epoch's time, from which they infer missing years.
  SetClocks with_arrival(SetClocks clocks, const TimeProgress& epoch);
  const TimeProgress& progress() const { return progress_; }
  // The progress after an epoch whose channels have reached `reached`. It never goes back.
  TimeProgress after(const TimeProgress& reached) const { return furthest(progress_, reached); }

  // Returns what the epoch's commit holds. `watermarks` are those of the outputs as if none had a clock.
  std::optional<TimeRecord> end_epoch(const ClosedEpoch& closed, std::vector<int64_t> watermarks);
  std::optional<TimeRecord> for_snapshot() const;
  TimeReport report() const { return clocks_ ? clocks_->report() : TimeReport(); }

 private:
  Status inherit_set(std::span<const FormerTime> former, size_t set);

  const Graph& graph_;
  const TaskSpec& spec_;
  TimeProgress progress_;
  std::optional<ClockSets> clocks_;
  PartitionClock arrival_{.runs = false, .numbers_rows = false};
};
}  // namespace rs
