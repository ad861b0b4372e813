#include "node/jobs/sink_resolution.h"

#include <utility>

#include "connectors/kafka/feedback.h"
#include "control/submitted_job.h"
#include "node/jobs/connection_check.h"
#include "plan/bind/external_plan.h"
#include "plan/bind/kafka_ends.h"

namespace rs {
SinkResolution::SinkResolution(const JobHost::Deps* deps, ServiceClient* client, Request request, Graph* graph)
    : deps_(*deps),
      client_(client),
      job_(std::move(request.job)),
      branches_(std::move(request.branches)),
      external_(std::move(request.external)),
      name_(std::move(request.name)),
      graph_(*graph) {
  std::erase_if(branches_, [this](uint32_t branch) { return sinks_of(branch).empty(); });
}

std::vector<SinkSpecPhysical*> SinkResolution::sinks_of(uint32_t branch) {
  std::vector<SinkSpecPhysical*> sinks;
  for (TaskSpec& task : graph_.tasks)
    if (task.sink && task.sink->branch_id == branch && !writes_file(task)) sinks.push_back(&*task.sink);
  return sinks;
}

Status SinkResolution::begin(uint32_t branch) {
  if (!job_.sink_of(branch).is_external()) {
    resolver_.emplace(client_, files::new_uuid(deps_.random), nullptr);
    return Ok();
  }
  RS_ASSIGN_OR_RETURN(content, sink_content(job_, branch));
  const auto resolve = [job = job_, branch, content = std::move(content),
                        shared =
                            branch == 0 ? external_.value() : external_job(deps_, name_)]() -> StatusOr<std::string> {
    for (size_t input = 0; input < job.inputs(); ++input)
      RS_RETURN_IF_ERROR(check_kafka_feedback(job.source_of(input), job.sink_of(branch), shared.access));
    return resolve_external(sink_to_resolve(job, branch), content, shared, sink_codec(job, branch));
  };
  call_.emplace(deps_.external.threads, resolve, deps_.wake);
  return Ok();
}

std::optional<Status> SinkResolution::step() {
  for (; !branches_.empty(); branches_.erase(branches_.begin())) {
    const uint32_t branch = branches_.front();
    if (!resolver_ && !call_) RS_RETURN_IF_ERROR(begin(branch));
    const SinkSpec& sink = job_.sink_of(branch);
    const auto resolve = [&](Resolver* asked) {
      return sink.connector().resolve(sink_to_resolve(job_, branch), asked);
    };
    const std::optional<StatusOr<std::string>> config = call_ ? call_->take() : resolver_.value().run(resolve);
    if (!config) return std::nullopt;
    resolver_.reset();
    call_.reset();
    RS_RETURN_IF_ERROR(config->status());
    for (SinkSpecPhysical* spec : sinks_of(branch)) spec->config = **config;
  }
  return Ok();
}
}  // namespace rs
