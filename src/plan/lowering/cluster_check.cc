#include "plan/lowering/cluster_check.h"

#include "plan/bind/bind.h"
#include "plan/plan.h"

namespace rs {
StatusOr<ClusterPlan> check_cluster_job(JobSpec job, bool classic, bool emit_changes, uint32_t tasks) {
  for (size_t input = 0; input < job.inputs(); ++input)
    if (!job.source_of(input).on_cluster()) job.source_of(input).scheme = "hydfs";  // Local input is uploaded.
  const std::vector<InputFile> files(tasks, InputFile{.path = "input"});
  ClusterOptions options{.tasks = tasks, .classic = classic, .emit_changes = emit_changes, .output = "output"};
  options.early_windows = emit_changes;
  options.joined.assign(job.joined.size(), {files});
  return plan_cluster_job(job, files, options);
}

StatusOr<std::string> sink_header(const JobSpec& job, uint32_t branch) {
  if (!job.sink_of(branch).csv) return std::string();
  JobSpec there = job;
  for (size_t input = 0; input < job.inputs(); ++input)
    if (job.source_of(input).is_stdin()) there.source_of(input).scheme = "hydfs";  // See writes_all_keys().
  RS_ASSIGN_OR_RETURN(layout, bind_sink(there, branch));
  return std::move(layout.header);
}
}  // namespace rs
