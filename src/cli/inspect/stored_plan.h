// Reads the stored plan of a job, and recovers the job that it was planned from.
#pragma once
#include <string>
#include <vector>

#include "cli/inspect/inspector.h"
#include "control/submitted_job.h"
#include "plan/bind/stage_output.h"
#include "plan/job.h"
#include "plan/sample/cluster_table.h"

namespace rs {
StatusOr<SubmittedJob> read_stored_plan(const InspectorContext& context);

// The job as its tasks run it. Its sources name at most `most_files` files of the cluster, and no table is set yet.
StatusOr<JobSpec> job_of_plan(const SubmittedJob& plan, size_t most_files);

// Samples the job's tables as `submit` does, and sets them as a node does. `earlier` is the stored job, or an empty
// one.
Status recognize_tables(const JobSpec& earlier, JobSpec* job, const InspectorContext& context);
// Fetches the tables that `submit` has uploaded for the job's lookups.
Status fetch_lookup_tables(JobSpec* job, const StorageCall& call);

Status cannot_tap(const SubmittedJob& plan, const std::string& why);

// `word` is a name, or a number for the last stage in those tasks, or empty for the job's last stage. Errors: kNoStage.
StatusOr<TappableStage> find_stage(const std::vector<TappableStage>& stages, const std::string& word);
}  // namespace rs
