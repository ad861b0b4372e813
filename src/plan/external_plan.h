// What the planner exchanges with sources and sinks in other systems before a job starts.
#pragma once
#include <string>

#include "connectors/external/external.h"
#include "plan/job.h"

namespace rs {
bool has_external_end(const JobSpec& job);
bool reaches_cluster(const JobSpec& job);  // One of its ends is a stream or a file of a cluster.

// Only CSV is sampled. Its columns are needed to plan the job, whereas JSON accepts any name.
bool needs_sample(const SourceSpec& source);
// Recognizes the table of `job.source` from ExternalInput::sample, which is ignored unless it was needed.
StatusOr<SourceTable> recognize_external(const JobSpec& job, std::string sample);

StatusOr<SinkContent> sink_content(const JobSpec& job);
}  // namespace rs
