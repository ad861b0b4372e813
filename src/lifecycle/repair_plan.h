// Decides how the rows on which a job fails can pass through the stages of its update, while its recorded epochs keep
// the old plan (E24, docs/internals/design/updates.md#repairs). `rainstorm update` and `run --update` share these
// rules. Pure.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "lifecycle/job_change.h"
#include "plan/lowering/planned_stage.h"

namespace rs {
struct PlannedGraph {
  Graph graph;
  std::vector<PlannedStage> stages;
};

struct RepairRequest {
  const Graph& before;
  const std::vector<StageSpec>& old_stages;
  const Graph& after;
  const JobSpec& job;  // `after` was planned from it.
  const JobChange& change;
  // Earlier attempts at the recorded epochs have quarantined their bad lines, so a replay must do the same.
  bool has_quarantined = false;
  std::function<StatusOr<PlannedGraph>(const JobSpec&)> plan;  // Plans another job as `after` was planned.
};

struct RepairPlan {
  std::optional<Graph> graph;  // The old graph with the repairs, if there are any.
  std::string obstacle;        // Why some or all failing rows cannot pass through the new stages, or empty.
};
RepairPlan plan_repair(const RepairRequest& request);

void remove_input_repairs(Graph* graph);  // No replay depends on them, so each update plans its own.
bool quarantines_bad_lines(const Graph& graph);

// The answer to an update that has a repair begins a warning with this.
constexpr char kRepairWarning[] = "the rows on which the old job fails pass through the new stages";
// What to do if the old job still cannot finish its recorded epochs.
constexpr char kRepairAdvice[] =
    "first update only the failing stage, or only put a fix directly before the failing program or sink";
}  // namespace rs
