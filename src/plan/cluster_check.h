// Whether a cluster could run a job, as far as its words tell: asked before its inputs are sent there.
#pragma once
#include "base/status.h"
#include "plan/job.h"
#include "plan/plan.h"

namespace rs {
// Plans the job with a stand-in for its input, so only the errors, the notes and the result of the plan are meaningful.
StatusOr<ClusterPlan> check_cluster_job(JobSpec job, bool classic, bool emit_changes);

// What the submitter of a job over a table has to write and to say itself.
struct TableOutline {
  std::string header;  // Of a csv: sink.
  std::vector<std::string> notes;
};
StatusOr<TableOutline> outline_table(const JobSpec& job);  // The errors of resolve_columns().
}  // namespace rs
