// Plans the tasks with which a job starts, in `rainstorm run` and on a cluster. Pure.
#pragma once
#include <string_view>
#include <vector>

#include "base/status.h"
#include "plan/plan.h"

namespace rs {
// The plans that a start continues. A new job has neither.
struct EarlierPlans {
  // The job takes over the logs of this graph, so it keeps its source tasks, its gates and its sink for late rows.
  const Graph* of_snapshot = nullptr;
  // The job resumes with the tasks of this encoded StoredPlan, whatever the planner makes of it now.
  std::string_view of_state = {};
  bool replaces_tasks = false;  // The job takes the planner's tasks instead, which must read the states of that plan.
};

// `inputs` has one element for each input of the job. Errors: those of plan_job() and decode_plan().
StatusOr<JobPlan> plan_start(const JobSpec& job, const std::vector<ResolvedInput>& inputs, const EarlierPlans& earlier,
                             PlanOptions options);

// The last step of plan_start(), for a stored plan whose job cannot be planned again.
JobPlan with_quarantines(JobPlan plan, const PlanOptions& options);
}  // namespace rs
