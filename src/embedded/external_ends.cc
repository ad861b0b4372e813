#include "embedded/external_ends.h"

#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "connectors/capture/table_rows.h"
#include "connectors/external/configured_connections.h"
#include "connectors/external/guards.h"
#include "connectors/external/source_ends.h"
#include "connectors/kafka/feedback.h"
#include "embedded/state_record.h"
#include "io/real/call_threads.h"
#include "io/real/credential_sources.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "plan/bind/external_plan.h"
#include "plan/bind/kafka_ends.h"
#include "plan/bind/schema_files.h"
#include "plan/stored/stored_plan.h"

namespace rs {
namespace {
class RefusedConnections final : public Connections {
 public:
  explicit RefusedConnections(Status why) : why_(std::move(why)) {}
  StatusOr<Connection> find(const Url&) const override { return why_; }

 private:
  const Status why_;
};

std::shared_ptr<const Connections>& forbidden_connections() {
  static std::shared_ptr<const Connections> connections;
  return connections;
}

template <class Function>
auto call_until_signal(Function function) -> decltype(function()) {
  const int signals = io::caught_signals();
  const std::unique_ptr<io::CallThreads> threads = io::real_call_threads();
  OneCall<decltype(function())> call(threads.get(), std::move(function), nullptr);
  while (io::caught_signals() == signals) {
    if (auto result = call.take()) return *std::move(result);
    io::nap_ns(kMillisecond);
  }
  return absl::CancelledError("the server has not responded yet");
}

// A schema file is read only when its end is resolved, so a job resumes without it.
template <class End>
StatusOr<End> with_schema_file(End end, const Codec* codec) {
  RS_RETURN_IF_ERROR(pin_schema_file(codec, io::real_directory().get(), &end.settings));
  return end;
}

StatusOr<ExternalTable> resolve_until_signal(JobSpec job, size_t input, const ExternalJob& shared) {
  RS_CHECK(job.source_of(input).is_external(), "other sources are resolved elsewhere");
  RS_ASSIGN_OR_RETURN(pinned, with_schema_file(job.source_of(input), job.source_of(input).codec));
  job.source_of(input) = std::move(pinned);
  if (job.rules().guards_external_data) job.source_of(input).settings[kGuardsData] = "";
  return call_until_signal(
      [job = std::move(job), input, shared] { return resolve_external_table(job, input, shared); });
}
}  // namespace

ExternalAccess own_access(io::CallThreads* threads) {
  ExternalAccess access = linked_access(threads, io::real_credential_sources(), {});
  if (forbidden_connections()) access.connections = forbidden_connections();
  return access;
}

void forbid_connections(Status why) {
  RS_CHECK(!why.ok(), "a refusal has a reason");
  forbidden_connections() = std::make_shared<RefusedConnections>(std::move(why));
}

StatusOr<std::string> read_database_rows(const SourceSpec& source, size_t most_bytes) {
  RS_CHECK(source.connector().gives_rows, "the source is a table of a database");
  return call_until_signal([address = SourceAddress(source), access = own_access(nullptr), most_bytes] {
    return postgres::read_table_rows(address, access, most_bytes);
  });
}

ExternalEnds::ExternalEnds(std::string name, bool only_checks, io::Clock* clock, io::Random* random)
    : random_(*random),
      job_{.name = std::move(name),
           .access = own_access(nullptr),
           .wall_ns = clock->wall_ns(),
           .only_checks = only_checks} {
  const uint64_t high = random->next();
  job_.id = random_uuid(high, random->next());
}

StatusOr<ExternalTable> ExternalEnds::resolve(const JobSpec& job, size_t input) {
  if (const auto known = inputs_.find(input); known != inputs_.end()) return known->second;
  RS_ASSIGN_OR_RETURN(found, resolve_until_signal(job, input, job_));
  return inputs_.emplace(input, std::move(found)).first->second;
}

Status ExternalEnds::check_source(const JobSpec& job, size_t input) {
  ExternalJob shared = job_;
  shared.only_checks = true;
  return resolve_until_signal(job, input, shared).status();
}

StatusOr<std::string> ExternalEnds::resolve_sink(const JobSpec& job, uint32_t branch, bool only_checks) {
  ExternalJob shared = job_;
  if (branch != 0) {  // Two sinks on one server must not share their records of progress.
    const uint64_t high = random_.next();
    shared.id = random_uuid(high, random_.next());
  }
  shared.only_checks = only_checks;
  RS_ASSIGN_OR_RETURN(content, sink_content(job, branch));
  RS_ASSIGN_OR_RETURN(pinned, with_schema_file(sink_to_resolve(job, branch), job.sink_of(branch).codec));
  return call_until_signal(
      [job, address = std::move(pinned), content = std::move(content), shared, branch]() -> StatusOr<std::string> {
        for (size_t input = 0; input < job.inputs(); ++input)
          RS_RETURN_IF_ERROR(check_kafka_feedback(job.source_of(input), address, shared.access));
        return resolve_external(address, content, shared, sink_codec(job, branch));
      });
}

void end_external_sink(const std::string& sink_config, const std::function<void(const std::string&)>& warn) {
  const StatusOr<ExternalEnd> end = decode_end(sink_config);
  if (!end.ok()) return;
  const FenceRequest request{.end = *end,
                             .access = own_access(nullptr),
                             .writer = writer_name(end->job, 0, 0),
                             .incarnation = kLastIncarnation,
                             .ending = FenceRequest::Ending::kJobDone,
                             .wall_ns = io::real_clock()->wall_ns()};
  const Status fenced = call_until_signal([request] { return fence_external(request); });
  if (!fenced.ok() && warn)
    warn("could not remove the job's progress records at " + end->url.text() + ": " + report_of(fenced).message);
}

void end_external_sources(const StateJob& job, const std::function<void(const std::string&)>& warn) {
  std::vector<std::string> configs = {job.source_config};
  for (const StateInput& input : job.joined) configs.push_back(input.config);
  for (const StoredPlan plan = decode_plan(job.plan).value_or(StoredPlan());
       const JoinedInput& input : plan.graph.dropped_inputs)
    configs.push_back(input.source.config);
  for (const std::string& config : configs) {
    if (!keeps_data_on_server(config)) continue;
    const Status removed =
        call_until_signal([config, access = own_access(nullptr)] { return remove_external_source(config, access); });
    if (!removed.ok() && warn) warn(report_of(removed).message);
  }
}
}  // namespace rs
