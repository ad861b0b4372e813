// Plans the job that is to replace a running one, for `run --update`, a rescale of a state and `rainstorm update`
// (docs/internals/design/updates.md#updates). Pure.
#pragma once
#include <functional>
#include <optional>
#include <vector>

#include "base/status.h"
#include "lifecycle/rebuild.h"
#include "lifecycle/repair_plan.h"
#include "plan/plan.h"

namespace rs {
struct OldJob {
  const JobIdentity& identity;
  const Graph& graph;
  const std::vector<StageSpec>& stages;
};

struct NewJob {
  JobSpec job;  // In one process, fix_parallelism() has given each stage its number of tasks.
  JobIdentity identity;
  std::vector<ResolvedInput> inputs;
};

struct PlannedUpdate {
  JobSpec job;  // It and its identity have the numbers of tasks that its stages keep.
  JobIdentity identity;
  JobPlan plan = {};  // It has one segment.
  JobChange change = {};
  std::optional<Graph> fallback = {};         // See with_replaced_program().
  std::optional<Graph> without_removed = {};  // For use if there is no fallback. See without_removed_programs().
  std::function<StatusOr<PlannedGraph>(const JobSpec&)> plan_another = {};  // For RepairRequest::plan.
};

// The new job keeps the source tasks and the clocks of the old one, and its stages keep their numbers of tasks. If
// JobChange::replayed names inputs, the caller resolves those anew and plans again. Errors: kUpdateRefused, and those
// of plan_start().
StatusOr<PlannedUpdate> plan_update(const OldJob& old, NewJob next, const ChangeOptions& change, PlanOptions options);
}  // namespace rs
