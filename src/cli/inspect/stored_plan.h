// A stored plan has neither the names of columns nor the borders of fused stages. These are recovered by planning the
// job again from its text, and the result counts only if its operators are those of the stored plan.
#pragma once
#include <string>
#include <vector>

#include "cli/inspect/inspector.h"
#include "control/submitted_job.h"
#include "plan/bind/stage_output.h"
#include "plan/job.h"
#include "plan/table/cluster_table.h"

namespace rs {
StatusOr<SubmittedJob> read_stored_plan(const InspectorContext& context);

// The job as its tasks run it. Its sources name at most `most_files` files of the cluster, and no table is set yet.
StatusOr<JobSpec> job_of_plan(const SubmittedJob& plan, size_t most_files);

// Samples the job's tables as `submit` does, and sets them as a node does. `earlier_text` is that of the stored job.
Status recognize_tables(const std::string& earlier_text, JobSpec* job, const InspectorContext& context);
// Fetches the tables that `submit` has uploaded for the job's lookups.
Status fetch_lookup_tables(JobSpec* job, const StorageCall& call);

struct TappableStage {
  std::string name;     // "source", "where", or "where:2" for the second one.
  uint32_t number = 0;  // Of its tasks, as in `rainstorm tasks`.
  std::string text;
  StageOutput output;  // Its task is one of the stored plan.
};
// The first source, and then each stage. Errors: also kCannotTap.
StatusOr<std::vector<TappableStage>> tappable_stages(const SubmittedJob& plan, const InspectorContext& context);

// Plans `job`, whose tables are set, in each way in which a node may have planned it. Pure. Errors: kCannotTap.
StatusOr<std::vector<TappableStage>> match_stages(JobSpec job, const SubmittedJob& plan);

// `word` is a name, or a number for the last stage in those tasks, or empty for the job's last stage. Errors: kNoStage.
StatusOr<TappableStage> find_stage(const std::vector<TappableStage>& stages, const std::string& word);
}  // namespace rs
