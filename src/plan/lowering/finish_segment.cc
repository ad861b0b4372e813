#include "plan/lowering/finish_segment.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/rules.h"
#include "base/variants.h"
#include "connectors/table_shape.h"
#include "engine/task/chunk.h"
#include "plan/bind/external_plan.h"
#include "plan/bind/output_names.h"
#include "plan/lowering/gates.h"
#include "plan/lowering/isolation.h"
#include "plan/lowering/shared_processes.h"
#include "plan/lowering/shared_transactions.h"
#include "plan/lowering/views_task.h"

namespace rs {
namespace {
// In one process credit is memory that a receiver may owe while it waits for the disk, 40 ms at 0.8 GB/s. Of many
// channels together it is at most an eighth of the memory.
constexpr uint64_t kCreditBytes = 32u << 20;
constexpr uint64_t kCreditShare = 8;
constexpr uint64_t kMadeBytes = 4u << 20;         // of an epoch where no key is counted, by each source
                                                  // (docs/internals/design/engine.md#the-length-of-an-epoch)
constexpr uint64_t kMadeLoggedBytes = 12u << 20;  // the same with a state, which pays for each epoch
// A join keeps the rows by which one input is ahead of the other, and a split of a sparse input spans a long time.
constexpr uint64_t kTimedJoinSplitBytes = 256u << 10;

// On a cluster a commit takes about a millisecond and several syncs, and what is on its way between two tasks has to
// fit into a socket's queue.
constexpr uint64_t kClusterCreditBytes = 4u << 20;
constexpr uint64_t kClusterEpochBytes = 8u << 20;          // of each source, while the job is behind
constexpr uint64_t kClusterCountedEpochBytes = 32u << 20;  // the same where keys are counted: fewer state changes
// Nobody waits for an epoch of a finite count, and a longer one combines more rows before they are sent and logged.
constexpr uint64_t kClusterBatchEpochBytes = 128u << 20;
constexpr int64_t kClusterBatchEpochNs = 2'000'000'000;
// For each split a replica also reads the entries of the file around it, so long splits cost less; but it takes several
// for each source to share the work out evenly.
constexpr uint64_t kClusterSplitBytes = 4u << 20;  // at most
// A split also needs the entry before it and the one after it, so a large finite input gets longer ones.
constexpr uint64_t kClusterBatchSplitBytes = 16u << 20;
constexpr uint64_t kClusterSplits = 8;  // for each source, if they are no shorter than kSplitBytes then
constexpr int64_t kClusterLiveNs = 20'000'000, kClusterLiveMostNs = 50'000'000;
// Every task of an operator commits every epoch. With an epoch for each watch, those commits queue up and add more
// latency than this minimum age, which puts several watches into one epoch.
constexpr int64_t kClusterOperatorLiveNs = 15'000'000;
// Messages arrive one by one. With shorter epochs, the window (E7) would be used up during one commit of a sink.
constexpr int64_t kPartitionedLiveNs = 8'000'000;
constexpr uint32_t kClusterShortEpochs = 64;  // of a job with a rate: a slow sync must not stop it

class SegmentFinisher {
 public:
  SegmentFinisher(PlannedSegment segment, JobPlan* plan)
      : job_(segment.job),
        options_(segment.options),
        traits_(segment.traits),
        sinks_(std::move(segment.sinks)),
        graph_(std::move(segment.graph)),
        cluster_(segment.options.cluster),
        plan_(*plan) {
    RS_CHECK(!sinks_.empty(), "a segment has a result");
    const auto has_weights = [](const LogicalNode& node) { return node.output.has_weights; };
    const bool shares = std::ranges::any_of(segment.logical.nodes, has_weights) && !broken(Variant::kTablesCommitApart);
    if (shares) warn_of_separate_transactions(sinks_, &plan_.notes);
    for (const std::vector<PlannedSink*>& together : number_transactions(shares, &sinks_))
      share_transaction(together, add_gate(together, options_, &graph_), &graph_);
    add_views_task(&sinks_, &graph_);
  }

  void finish() {
    cluster_ ? finish_on_cluster() : finish_in_process();
    fit_epochs_to_sink();
    route_row_errors(&graph_);
    if ((options_.isolates_failures || job_.rules().isolates_failures) && job_.unbounded())
      isolate_failures(options_.cluster.has_value(), &graph_);
    for (uint32_t id = 0; id < graph_.tasks.size(); ++id)
      if (const auto& sink = graph_.tasks[id].sink; sink && sink->connector == "iceberg")
        add_backlog(TaskId(id), &graph_);
    plan_.segments.push_back(std::move(graph_));
  }

 private:
  void finish_in_process() {
    if (!traits_.aggregates || graph_.has_watermarks)
      graph_.policy.epoch_made_bytes = options_.state ? kMadeLoggedBytes : kMadeBytes;
    if (!graph_.joined.empty() && traits_.has_clock) graph_.policy.split_bytes = kTimedJoinSplitBytes;
    if (plan_.segments.empty()) pace_followed_cluster();
    add_quarantine();
    std::vector<std::vector<TaskId>> processes;
    for (const PlannedSink& sink : sinks_)
      add_sinks(
          sink.ends, false, [&](size_t) { return sink_in_process(sink); }, &graph_, &processes);
    const uint64_t share = options_.memory_bytes / kCreditShare / graph_.channels.size();
    graph_.credit_bytes = std::clamp(share, uint64_t{kChunkBytes}, kCreditBytes);
  }

  // Tasks of the last stage that need not wait for each other, or write files of their own, have a sink each, in their
  // own process. Else one sink puts their lines in order.
  void finish_on_cluster() {
    add_quarantine();
    std::vector<std::vector<TaskId>>& processes = plan_.processes;
    for (uint32_t id = 0; id < graph_.tasks.size(); ++id) processes.push_back({TaskId(id)});
    for (const PlannedSink& sink : sinks_) {
      const bool is_last = &sink == &sinks_.back(), to_folder = is_last && cluster_->output.ends_with('/');
      const auto sink_of = [&](size_t number) {
        const std::string part = to_folder ? absl::StrCat("part-", absl::Dec(number + 1, absl::kZeroPad5)) : "";
        return token_sink(sink, is_last ? cluster_->output + part : output_name(sink.node->sink));
      };
      // With several sinks each has a process of its own, so that the job's metrics tell them apart.
      const bool grows = !job_.stages.empty() && job_.stages.back().parallel_most > 0;
      const bool is_single = sinks_.size() == 1 && sink.ends[0].tasks.size() == 1 && !grows;
      const bool paired = sink.ends.size() == 1 && sink.node->sink.scheme != "iceberg" &&
                          (cluster_->classic || to_folder || is_single || sink.node->sink.is_view());
      add_sinks(sink.ends, paired, sink_of, &graph_, &processes);
    }
    const auto has_range = [](const StageSpec& stage) { return stage.parallel_most > 0; };
    if (serves_views(graph_) && std::ranges::none_of(job_.stages, has_range))
      processes = shared_processes(graph_, cluster_->nodes);
    graph_.memory_bytes = cluster_->process_memory_bytes;
    pace_on_cluster();
  }

  ResolvedSink resolved(const LogicalNode& sink) const {
    const auto found = options_.sinks.find(sink.stage.branch);
    ResolvedSink known = found != options_.sinks.end() ? found->second : ResolvedSink();
    if (known.id == 0) known.id = sink.stage.branch;
    return known;
  }

  SinkSpecPhysical sink_in_process(const PlannedSink& planned) const {
    if (planned.node == nullptr) return {.mode = SinkMode::kStream};
    const LogicalNode& node = *planned.node;
    if (node.sink.on_cluster()) return token_sink(planned, node.sink.path);
    SinkSpecPhysical sink{.path = node.sink.path, .overwrite = options_.overwrite, .header = node.layout.header};
    sink.partitioning = node.layout.partitioning;
    sink.parquet = node.layout.parquet;
    sink.branch_id = resolved(node).id;
    if (node.sink.is_stdout() || resolved(node).is_stream) {
      sink.mode = SinkMode::kStream;
    } else if (!options_.state) {
      sink.mode = SinkMode::kTemporary;
    } else if (planned.is_aggregated && !emits_changes() && sink.partitioning.empty()) {
      sink.mode = SinkMode::kFinal;
    } else {
      const bool is_plain = output_packing(node.sink, job_.rules()) == Packing::kNone;  // E12e
      const auto logs_results = [this](const PipelineEnd& end) {
        const TaskSpec& sender = graph_.tasks[end.tasks.at(0).value];
        return job_.rules().logs_results_once && sender.kind == TaskKind::kDurable && sender.fold &&
               (sender.emit_changes || sender.right_from > 0);
      };
      const bool is_repeatable = planned.is_repeatable || std::ranges::all_of(planned.ends, logs_results);
      sink.mode = is_repeatable && is_plain ? SinkMode::kAppendLean : SinkMode::kAppend;
    }
    RS_CHECK(sink.mode == SinkMode::kStream || !sink.path.empty(), "a file has a name");
    return sink;
  }

  bool emits_changes() const { return options_.emit_changes || job_.unbounded(); }

  // All tasks send there what they refuse, and the rows that are late. After a program that is one process, the next
  // part of the job has a file of its own.
  void add_quarantine() {
    const bool only_late = options_.quarantine.empty();
    const std::string& base = only_late ? options_.late_rows : options_.quarantine;
    const bool keeps_lines = !only_late || has_quarantining_table(graph_);
    if (base.empty() || (!keeps_lines && !traits_.has_clock && !options_.keeps_late_rows)) return;
    const size_t part = plan_.segments.size() + 1;
    const SinkMode stateless = only_late ? SinkMode::kStream : SinkMode::kTemporary;
    const SinkMode local = options_.state ? SinkMode::kAppend : stateless;
    const std::string path = part == 1 ? base : absl::StrCat(base, ".", part);
    add_quarantine_sink({.mode = cluster_ ? SinkMode::kToken : local, .path = path}, &graph_);
    if (traits_.has_clock) plan_.late_rows = path;
    graph_.quarantines_only_late_rows = only_late;
    RS_CHECK(options_.max_line_bytes <= kLargestLineLimitBytes, "what passes can be read");
    if (keeps_lines) graph_.read_line_bytes = kLargestLineLimitBytes;
  }

  void fit_epochs_to_sink() {
    for (const uint32_t branch : job_.sinks()) {
      const uint64_t of_each_source = job_.sink_of(branch).connector().epoch_bytes / graph_.sources.size();
      graph_.policy.epoch_bytes = std::min(graph_.policy.epoch_bytes, of_each_source);
    }
  }

  SinkSpecPhysical token_sink(const PlannedSink& planned, std::string name) const {
    const LogicalNode& node = *planned.node;
    SinkSpecPhysical sink{.mode = SinkMode::kToken, .path = std::move(name), .config = resolved(node).config};
    sink.partitioning = node.layout.partitioning;
    sink.table_shape = node.layout.table_shape;
    if (planned.transaction != 0) {
      TableShape shape = decode_table_shape(sink.table_shape).value();
      shape.transaction = planned.transaction;
      sink.table_shape = encode_table_shape(shape);
    }
    sink.parquet = node.layout.parquet;
    if (node.sink.on_cluster()) sink.connector = node.sink.scheme;
    sink.rejects_rows = node.sink.connector().rejects_rows;
    if ((node.sink.is_external() && !cluster_) || node.stage.branch != 0)
      sink.header = node.layout.header;  // An update must keep it.
    sink.branch_id = resolved(node).id;
    return sink;
  }

  // A source that follows the cluster spaces its splits itself (connectors/watch_timer.h), so an epoch need not age.
  void pace_followed_cluster() {
    const auto is_paced = [](const SourceSpec& source) { return source.on_cluster() || !source.unbounded(); };
    if (job_.unbounded() && is_paced(job_.source) && std::ranges::all_of(job_.joined, is_paced) && options_.rate == 0 &&
        !traits_.batch_programs) {
      const int64_t unspaced_ns = job_.source.connector().partitioned ? kPartitionedLiveNs : 0;
      graph_.policy.live_min_ns = cluster_ && traits_.operators ? kClusterOperatorLiveNs : unspaced_ns;
    }
  }

  void pace_on_cluster() {
    graph_.credit_bytes = kClusterCreditBytes;
    SourcePolicy& policy = graph_.policy;
    const bool counted = traits_.aggregates ? !emits_changes() : graph_.has_watermarks && !job_.unbounded();
    const uint64_t bytes = counted ? kClusterCountedEpochBytes : kClusterEpochBytes;
    if (graph_.has_watermarks) policy.epoch_made_bytes = kClusterEpochBytes;
    const bool is_batch = job_.rules().sizes_epochs_by_output && !job_.unbounded() && !graph_.has_watermarks &&
                          policy.rate == 0 && !traits_.batch_programs && !traits_.operators &&
                          policy.epoch_bytes == SourcePolicy().epoch_bytes;
    if (is_batch) policy.epoch_made_bytes = std::min(policy.epoch_made_bytes, bytes);  // Input that is dropped is free.
    policy.epoch_bytes = is_batch ? kClusterBatchEpochBytes : std::min(policy.epoch_bytes, bytes);
    if (is_batch && counted) policy.epoch_ns = kClusterBatchEpochNs;
    uint64_t input = 0;
    for (size_t i = 0; i < graph_.inputs(); ++i)
      for (const InputFile& file : graph_.files_of(i)) input += file.at_start.size;
    input = job_.unbounded() ? UINT64_MAX : std::max(input, cluster_->input_bytes);
    policy.split_bytes = std::clamp(input / (kClusterSplits * graph_.sources.size()), kSplitBytes,
                                    is_batch ? kClusterBatchSplitBytes : kClusterSplitBytes);
    policy.live_min_ns = std::max(policy.live_min_ns, kClusterLiveNs);
    policy.live_max_ns = std::max(policy.live_max_ns, kClusterLiveMostNs);
    if (policy.rate > 0) graph_.window_epochs = kClusterShortEpochs;
    pace_followed_cluster();
  }

  const JobSpec& job_;
  const PlanOptions& options_;

  const SegmentTraits traits_;
  std::vector<PlannedSink> sinks_;
  Graph graph_;
  const std::optional<OnCluster>& cluster_;
  JobPlan& plan_;
};
}  // namespace

void finish_segment(PlannedSegment segment, JobPlan* plan) { SegmentFinisher(std::move(segment), plan).finish(); }
}  // namespace rs
