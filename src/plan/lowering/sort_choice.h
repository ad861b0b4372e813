// Chooses between the built-in sort and the system's program, and divides the memory among such programs.
#pragma once
#include <string>
#include <vector>

#include "plan/logical_plan.h"
#include "plan/plan.h"

namespace rs {
bool has_one_task(const StageSpec& stage);  // The user has not asked for more.

// True if the node sorts by columns and needs no program. The program remains for a job that emits changes, whose rows
// it sorts when the job is stopped.
bool has_built_in_sort(const LogicalNode& node, const JobSpec& job, const PlanOptions& options);

// Returns the program's command. The programs that spill to disk share half of the memory.
std::vector<std::string> bounded_command(const StandIn& program, const LogicalPlan& plan, const PlanOptions& options);
}  // namespace rs
