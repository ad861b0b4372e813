// Decides how many tasks read the inputs of a job.
#pragma once
#include <cstdint>
#include <vector>

#include "plan/logical_plan.h"
#include "plan/plan.h"

namespace rs {
// True if the tasks of this node keep a clock for a next stateful stage, to which only stateless verbs lead (T7).
bool keeps_clock(const LogicalPlan& plan, const LogicalNode& node);

// `inputs` has one element for each input of the job.
uint32_t count_source_tasks(const JobSpec& job, const LogicalPlan& plan, const std::vector<ResolvedInput>& inputs,
                            const PlanOptions& options);
}  // namespace rs
