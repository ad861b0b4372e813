#include "node/jobs/external_fences.h"

#include <set>
#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "connectors/external/backoff.h"
#include "connectors/external/source_ends.h"

namespace rs {
void ExternalFences::add(const SinkSpecPhysical& sink, uint32_t layout, uint32_t task,
                         std::optional<Incarnation> paused_at, int64_t wall_ns) {
  RS_CHECK(!call_ && next_ == 0, "writers are added before the first is fenced");
  const StatusOr<ExternalEnd> end = decode_end(sink.config);
  if (!end.ok()) return;  // No task could open such a sink.
  requests_.push_back({.end = *end,
                       .access = access_,
                       .writer = writer_name(end->job, layout, task),
                       .incarnation = paused_at ? paused_at->value : kLastIncarnation,
                       .ending = paused_at ? FenceRequest::Ending::kPaused : FenceRequest::Ending::kWriterDone,
                       .wall_ns = wall_ns});
}

void ExternalFences::end_sink(const SinkSpecPhysical& sink) {
  const StatusOr<ExternalEnd> end = decode_end(sink.config);
  if (end.ok() && !requests_.empty() && requests_.back().end.job == end->job)
    requests_.back().ending = FenceRequest::Ending::kJobDone;
}

void ExternalFences::end_source(const SourceBinding& source) {
  RS_CHECK(!call_, "sources are added before the first call");
  if (keeps_data_on_server(source.config)) sources_.push_back(source.config);
}

bool ExternalFences::start(bool job_is_done) {
  if (requests_.empty() && sources_.empty()) return false;
  RS_CHECK(access_.threads != nullptr, "a node can reach other systems");
  // Each sink goes by an id of its own, and its last request removes what its server keeps.
  std::set<Uuid> ended;
  for (auto request = requests_.rbegin(); job_is_done && request != requests_.rend(); ++request)
    if (ended.insert(request->end.job).second) request->ending = FenceRequest::Ending::kJobDone;
  call(0);
  return true;
}

void ExternalFences::call(int64_t pause_ns) {
  if (!sources_.empty()) {
    const auto remove = [config = sources_.back(), access = access_] { return remove_external_source(config, access); };
    call_.emplace(access_.threads, remove, wake_, pause_ns);
    return;
  }
  call_.emplace(
      access_.threads, [request = requests_[next_]] { return fence_external(request); }, wake_, pause_ns);
}

bool ExternalFences::step(const std::string& job) {
  constexpr uint32_t kMostFenceFailures = 4;
  const std::optional<Status> fenced = call_ ? call_->take() : std::nullopt;
  if (!fenced) return false;
  call_.reset();
  if (is_outage(*fenced) && ++failures_ < kMostFenceFailures) {
    call(kSecond);
    return false;
  }
  if (!sources_.empty()) {
    if (!fenced->ok())
      log_event(LogLevel::kWarn, "could not clean up after a source of a job",
                {{"job", job}, {"reason", report_of(*fenced).message}});
    sources_.pop_back();
    failures_ = 0;
    if (sources_.empty() && requests_.empty()) return true;
    call(0);
    return false;
  }
  if (!fenced->ok())
    log_event(LogLevel::kWarn, "could not fence a sink of a job",
              {{"job", job}, {"sink", requests_[next_].end.url.text()}, {"reason", report_of(*fenced).message}});
  if (!fenced->ok() || ++next_ == requests_.size()) return true;
  call(0);
  return false;
}
}  // namespace rs
