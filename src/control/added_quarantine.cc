#include "control/added_quarantine.h"

#include <utility>

#include "base/check.h"
#include "control/layout.h"
#include "engine/errors/added_quarantine.h"
#include "engine/graph_check.h"

namespace rs {
SubmittedJob with_quarantine(SubmittedJob job) {
  if (std::exchange(job.graph.quarantines_only_late_rows, false)) job.graph.read_line_bytes = kLargestLineLimitBytes;
  if (job.quarantine) return job;
  job.quarantine = JobOutput{.name = quarantine_name(job.id)};
  insert_new_group(&job, static_cast<uint32_t>(group_sizes(job.graph).size()));
  job.processes.push_back({TaskId(static_cast<uint32_t>(job.graph.tasks.size()))});
  add_quarantine({.mode = SinkMode::kToken, .path = job.quarantine->name}, &job.graph);
  RS_CHECK(is_sound(job.graph), "the amended job can run");
  return job;
}
}  // namespace rs
