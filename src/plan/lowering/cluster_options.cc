#include "plan/lowering/cluster_options.h"

#include "base/error.h"

namespace rs {
namespace {
constexpr uint64_t kClusterMemoryBytes = 1U << 30;  // Half of it is for `sort`, which spills into the job's directory.
}  // namespace

Status check_cluster_sinks(const JobSpec& job) {
  for (const uint32_t branch : job.sinks()) {
    const SinkSpec& sink = job.sink_of(branch);
    if (sink.scheme == "hydfs" && (sink.path.starts_with(".streams/") || sink.path.starts_with(".stream-data/")))
      return make_error(ErrorId::kFileName, "the name " + sink.path + " is reserved for streams",
                        {{"next", "write to the stream instead: > stream:NAME"}});
    if (branch != 0 && !sink.on_cluster())
      return make_error(ErrorId::kBadSink, "a branch of a cluster job cannot write the local file " + sink.path,
                        {{"next", "use > hydfs:NAME or > stream:NAME, or rainstorm run"}});
  }
  return Ok();
}

// A job with views is spread over the nodes by its many stages, so each of those has one task by default.
PlanOptions with_cluster_choices(const JobSpec& job, PlanOptions options) {
  if (job.any_sink(&SinkSpec::is_view)) options.cores = 1;
  options.state = true;
  options.no_chain = options.cluster.value().classic;
  options.emit_changes |= options.cluster->classic;
  options.memory_bytes = kClusterMemoryBytes;
  options.temp_folder = ".";
  return options;
}
}  // namespace rs
