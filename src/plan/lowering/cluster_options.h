// What the planner checks and assumes for a job on a cluster.
#pragma once
#include "base/status.h"
#include "plan/plan.h"

namespace rs {
// Refuses a sink that is reserved for streams, and a branch that writes a local file. Errors: kFileName, kBadSink.
Status check_cluster_sinks(const JobSpec& job);
// Returns `options` with the values that a cluster fixes. REQUIRES: options.cluster.
PlanOptions with_cluster_choices(const JobSpec& job, PlanOptions options);
}  // namespace rs
