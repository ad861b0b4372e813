// Reads the stored plan of a job, and the tables that planning it again needs.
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

// Samples the job's tables as `submit` does, and sets them as a node does. `earlier` is the stored job, or an empty
// one.
Status recognize_tables(const JobSpec& earlier, JobSpec* job, const InspectorContext& context);
// Fetches the tables that `submit` has uploaded for the job's lookups.
Status fetch_lookup_tables(JobSpec* job, const StorageCall& call);

Status cannot_tap(const SubmittedJob& plan, const std::string& why);

// `word` is a name, or a number for the last stage in those tasks, or empty for the job's last stage. Errors: kNoStage.
StatusOr<TappableStage> find_stage(const std::vector<TappableStage>& stages, const std::string& word);
}  // namespace rs
