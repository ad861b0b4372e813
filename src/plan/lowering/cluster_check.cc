#include "plan/lowering/cluster_check.h"

#include "plan/bind/bind.h"
#include "plan/plan.h"

namespace rs {
StatusOr<JobPlan> check_cluster_job(JobSpec job, bool classic, bool emit_changes, uint32_t tasks) {
  for (size_t input = 0; input < job.inputs(); ++input)
    if (!job.source_of(input).on_cluster()) job.source_of(input).scheme = "hydfs";  // Local input is uploaded.
  const ResolvedInput files{std::vector(tasks, InputFile{.path = "input"})};
  return plan_job(job, std::vector(job.inputs(), files),
                  {.cores = tasks,
                   .emit_changes = emit_changes,
                   .early_windows = emit_changes,
                   .cluster = OnCluster{"output", classic}});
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
