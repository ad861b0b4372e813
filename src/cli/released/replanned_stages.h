// A plan in a positional format has neither the names of columns nor the borders of fused stages, and a later one
// omits them if they would repeat large tables. They are recovered by planning the job again from its text, and the
// result counts only if its operators are those of the stored plan.
#pragma once
#include <vector>

#include "cli/inspect/stored_plan.h"

namespace rs {
// The job as its tasks run it. Its sources name at most `most_files` files of the cluster, and no table is set yet.
StatusOr<JobSpec> job_of_plan(const SubmittedJob& plan, size_t most_files);

// Returns what SubmittedJob::stages would hold. Errors: also kCannotTap.
StatusOr<std::vector<TappableStage>> replan_stages(const SubmittedJob& plan, const InspectorContext& context);
// Plans `job`, whose tables are set, in each way in which a node may have planned it. Pure. Errors: kCannotTap.
StatusOr<std::vector<TappableStage>> match_stages(JobSpec job, const SubmittedJob& plan);
}  // namespace rs
