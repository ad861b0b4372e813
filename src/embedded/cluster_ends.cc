#include "embedded/cluster_ends.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/time.h"
#include "connectors/stream/keyed_sink.h"
#include "connectors/stream/shipper.h"
#include "embedded/cluster_queue.h"
#include "embedded/embedded.h"
#include "embedded/local_commit_port.h"
#include "embedded/run_snapshot.h"
#include "engine/time/time_paths.h"
#include "io/real/call_threads.h"
#include "io/real/host.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "plan/bind/external_plan.h"
#include "plan/bind/kafka_ends.h"
#include "plan/lowering/cluster_check.h"

namespace rs {
namespace {
constexpr int64_t kResolveNapNs = 200'000;
constexpr int64_t kClosingNs = 2 * kSecond;

Uuid writer_of_run(uint64_t job_id, uint64_t branch_id) {
  return derived_uuid(absl::StrCat("run/", job_id ^ branch_id));
}
}  // namespace

Uuid ClusterEnds::new_id() {
  const uint64_t high = random_.next();
  return random_uuid(high, random_.next());
}

template <class Function>
auto ClusterEnds::wait_on(ClusterQueue& queue, const Function& resolve, int64_t patience_ns)
    -> decltype(resolve(nullptr)) {
  Resolver resolver(&queue, new_id(), [] {});
  for (const int64_t begun_ns = clock_.now_ns();;) {
    if (auto result = resolver.run(resolve)) return *std::move(result);
    const int64_t waited_ns = clock_.now_ns() - begun_ns;
    if (io::caught_signals() > 0 || waited_ns > patience_ns) return absl::CancelledError("the cluster did not respond");
    if (patience_ns == kNever) queue.report_outage(watch_);
    io::nap_ns(waited_ns < kSecond ? kResolveNapNs : 20 * kMillisecond);
  }
}

// The threads of the queue have ended when this returns, so a guardian can still be forked.
template <class Function>
auto ClusterEnds::wait_for(const Function& resolve, int64_t patience_ns) -> decltype(resolve(nullptr)) {
  RS_ASSIGN_OR_RETURN(queue, ClusterQueue::start(options_.connect, &clock_));
  return wait_on(*queue, resolve, patience_ns);
}

StatusOr<StorageCall> ClusterEnds::connect() {
  RS_ASSIGN_OR_RETURN(started, ClusterQueue::start(options_.connect, &clock_));
  // It is shared only because a std::function has to be copyable.
  return StorageCall(
      [this, queue = std::shared_ptr<ClusterQueue>(std::move(started))](const storage::Request& request) {
        return wait_on(
            *queue, [&request](Resolver* resolver) { return resolver->next_reply(request); }, kNever);
      });
}

ExternalEnds& ClusterEnds::external() {
  const std::string& state = options_.state_name;
  const std::string name = options_.name.empty() ? state.substr(state.rfind('/') + 1) : options_.name;
  if (!external_) external_.emplace(name, options_.only_connects, &clock_, &random_);
  return *external_;
}

Status ClusterEnds::check_external(const JobSpec& job) {
  for (size_t input = 0; input < job.inputs(); ++input)
    if (job.source_of(input).is_external()) RS_RETURN_IF_ERROR(external().check_source(job, input));
  for (const uint32_t branch : job.sinks())
    if (job.sink_of(branch).is_external()) RS_RETURN_IF_ERROR(external().resolve_sink(job, branch, true).status());
  return Ok();
}

Status ClusterEnds::resolve_sources(StateJob* record) {
  for (size_t input = 0; input < options_.job.inputs(); ++input) RS_RETURN_IF_ERROR(resolve_source(input, record));
  return Ok();
}

Status ClusterEnds::resolve_source(size_t input, StateJob* record) {
  const SourceSpec& source = options_.job.source_of(input);
  if (source.is_external()) {
    RS_ASSIGN_OR_RETURN(found, resolve_external_source(input));
    record->input(input).files = std::move(found.input.files);
    record->input(input).config = std::move(found.input.config);
  }
  if (source.connector().location != Location::kCluster) return Ok();
  const SourceSpec asked = source_to_resolve(options_.snapshot ? &options_.snapshot->job : nullptr, source);
  const auto resolve = [&asked](Resolver* resolver) { return asked.connector().resolve(asked, resolver); };
  RS_ASSIGN_OR_RETURN(resolved, wait_for(resolve, kNever));
  record->input(input).files = std::move(resolved.files);
  record->input(input).config = std::move(resolved.config);
  return Ok();
}

StatusOr<std::string> ClusterEnds::resolve_sink(const JobSpec& job, uint32_t branch, StateJob* record) {
  const SinkSpec& sink = job.sink_of(branch);
  if (sink.is_external()) return external().resolve_sink(job, branch, false);
  if (!sink.on_cluster() || sink.is_view()) return "";
  RS_ASSIGN_OR_RETURN(header, sink_header(job, branch));
  for (size_t number = 0; number < options_.job.inputs(); ++number)
    for (const InputFile& input : record->input(number).files)
      if (sink.scheme == options_.job.source_of(number).scheme && input.path == sink.path)
        return make_error(ErrorId::kOutputIsInput, input.path + " is both an input and the output",
                          {{"next", "write to another file"}});
  if (sink.csv && sink.partitions.empty()) {
    RS_ASSIGN_OR_RETURN(call, connect());
    RS_RETURN_IF_ERROR(write_cluster_header(sink, header, new_id(), call, options_.snapshot != nullptr, job.rules()));
  }
  const auto resolve = [address = sink_to_resolve(job, branch)](Resolver* resolver) {
    return address.connector().resolve(address, resolver);
  };
  return wait_for(resolve, kNever);
}

StatusOr<ClusterEnds::Clients> ClusterEnds::connect_job(const JobPlan& plan, const StateJob& record,
                                                        EmbeddedWorld* world) {
  Clients clients;
  if (reaches_cluster(options_.job) || std::ranges::any_of(plan.segments, has_ends_in_cluster)) {
    RS_ASSIGN_OR_RETURN(queue, ClusterQueue::start(options_.connect, &clock_));
    world->report_outage = [this, reached = queue.get()] { return reached->report_outage(watch_); };
    clients.cluster = std::move(queue);
  }
  if (std::ranges::any_of(plan.segments, has_external_ends)) clients.threads = io::real_call_threads();
  if (!exist() && !clients.cluster && !clients.threads && !serves_views(plan.segments[0])) return clients;
  world->cluster = access(clients.cluster.get(), clients.threads.get(), record, plan.segments.back());
  for (const Graph& segment : plan.segments)
    RS_RETURN_IF_ERROR(check_external_ends(segment, world->cluster.external.libraries));
  return clients;
}

// Returns false if another run on this host writes to one of the job's streams under this label.
bool ClusterEnds::lock_label(const std::string& label, const Graph& graph) {
  std::set<Uuid> streams;
  for (const TaskSpec& task : graph.tasks)
    if (task.sink && task.sink->mode == SinkMode::kToken && task.sink->connector == "stream")
      streams.insert(output_stream(*task.sink).id);
  label_locks_.clear();
  for (const Uuid& stream : streams) {
    if (!directory_) directory_ = io::real_directory();
    const std::string path = absl::StrCat(options_.temp_folder.empty() ? "/tmp" : options_.temp_folder, "/writer-",
                                          absl::Hex(hash64(label + uuid_text(stream))));
    StatusOr<std::unique_ptr<OutputLock>> lock = OutputLock::take(path, random_.next(), directory_.get());
    if (!lock.ok()) return false;
    label_locks_.push_back(*std::move(lock));
  }
  return true;
}

// Runs at the same time need labels of their own, or the rows of the slower one would be late. Runs after each other
// share theirs, because readers wait for each label until it is idle. If no lock can be made, the plain label is used.
std::string ClusterEnds::free_label(const std::string& label, const Graph& graph) {
  constexpr int kMostRuns = 256;
  for (int number = 1; number <= kMostRuns; ++number) {
    std::string numbered = number == 1 ? label : absl::StrCat(label, "+", number);
    if (lock_label(numbered, graph)) return numbered;
  }
  return label;
}

ClusterAccess ClusterEnds::access(StorageClient* storage, io::CallThreads* threads, const StateJob& record,
                                  const Graph& graph) {
  std::vector<Uuid> writers;
  writers.reserve(graph.tasks.size());
  for (const TaskSpec& task : graph.tasks)
    writers.push_back(writer_of_run(record.job_id, task.sink ? task.sink->branch_id : 0));
  std::string label = options_.state ? io::host_name() + "/" + options_.state_name : io::host_name();
  // A stream keeps one watermark and one report for each label. A run without results that reads the same source again
  // continues the same partitions.
  const auto has_results = [&graph](const TaskSpec& task) {
    return task.sink && partition_paths(graph, task).has_results;
  };
  if (!options_.state && std::ranges::any_of(graph.tasks, has_results)) {
    label += "/" + std::to_string(record.job_id % 1'000'000);
  } else if (const auto& paths = options_.job.source_of(0).paths;
             !options_.state && !paths.empty() && reports_to_streams(graph, {.sequential = true})) {
    label += "/" + std::to_string(hash64(paths.front().text) % 1'000'000);
  }
  if (!options_.state) label = free_label(label, graph);
  return {.storage = storage,
          .writer_of = [writers](TaskId task) { return writers.at(task.value); },
          .label = std::move(label),
          .temporary = !options_.state,
          .external = threads != nullptr ? own_access(threads) : ExternalAccess(),
          .clock = &clock_,
          .layout = record.layout,
          .one_writer = true,
          .open_commit_port = options_.view_directory.empty() ? nullptr : local_commit_port(options_.view_directory)};
}

void ClusterEnds::close_writer(const SinkSpecPhysical& sink, uint64_t job_id) {
  if (find_sink(sink.connector)->external != nullptr) return end_external_sink(sink.config, watch_.warn);
  if (!sink.partitioning.empty() || sink.connector == kViewScheme) return;
  const storage::Request close =
      find_sink(sink.connector)->close(sink, {writer_of_run(job_id, sink.branch_id), UINT64_MAX});
  const auto resolve = [&close](Resolver* resolver) { return resolver->ask<storage::WriterState>(close); };
  wait_for(resolve, kClosingNs).IgnoreError();
}
}  // namespace rs
