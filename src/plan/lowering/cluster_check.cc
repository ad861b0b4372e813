#include "plan/lowering/cluster_check.h"

#include "plan/bind/bind.h"
#include "plan/plan.h"

namespace rs {
StatusOr<ClusterPlan> check_cluster_job(JobSpec job, bool classic, bool emit_changes) {
  for (size_t input = 0; input < job.inputs(); ++input)
    if (!job.source_of(input).on_cluster()) job.source_of(input).scheme = "hydfs";  // Local input is uploaded.
  const ClusterOptions options{.classic = classic, .emit_changes = emit_changes, .output = "output"};
  return plan_cluster_job(job, {InputFile{.path = "input"}}, options);
}

StatusOr<std::string> sink_header(const JobSpec& job) {
  if (!job.sink.csv) return std::string();
  RS_ASSIGN_OR_RETURN(layout, bind_sink(job));
  return std::move(layout.header);
}
}  // namespace rs
