#include "base/rules.h"
#include "connectors/sample/sample.h"
#include "connectors/table/table.h"
#include "plan/lowering/circuits.h"
#include "plan/plan.h"

#include <algorithm>
#include <optional>
#include <set>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/variants.h"
#include "connectors/external/external.h"
#include "connectors/tail/tail.h"
#include "engine/framed/operator_process.h"
#include "engine/framed/operator_work.h"
#include "engine/time/time_paths.h"
#include "operators/lines/words/words.h"
#include "operators/order/sort/sort.h"
#include "operators/program_traits.h"
#include "operators/project/by/by.h"
#include "operators/registry.h"
#include "operators/weighted/specs.h"
#include "plan/bind/bind.h"
#include "plan/bind/effects.h"
#include "plan/bind/kafka_ends.h"
#include "plan/bind/multiline.h"
#include "plan/bind/pending_time.h"
#include "plan/bind/table_records.h"
#include "plan/lowering/advice.h"
#include "plan/lowering/carried_partitions.h"
#include "plan/lowering/cluster_options.h"
#include "plan/lowering/finish_segment.h"
#include "plan/lowering/isolation.h"
#include "plan/lowering/join_notes.h"
#include "plan/lowering/sort_choice.h"
#include "plan/lowering/source_tasks.h"
#include "plan/lowering/table_layouts.h"
#include "plan/lowering/task_graph.h"
#include "plan/lowering/time_flow.h"
#include "plan/programs/beyond_line.h"
#include "plan/query.h"
#include "plan/sample/ends.h"
#include "plan/stored/identity.h"
#include "plan/syntax/spelling.h"
#include "plan/syntax/words.h"

namespace rs {
namespace {
constexpr int64_t kProgramEpochNs = 20 * 1'000'000;  // E1: 20 x the time of a spawn, about 1 ms for a C program
constexpr uint64_t kProgramEpochBytes = 16u << 20;   // E1: an epoch that feeds a batch program or an operator
constexpr int64_t kTimerTickNs = 500 * 1'000'000;    // How often an idle job gives timers and `expire` an epoch.
constexpr int64_t kWindowTickNs = 100 * 1'000'000;   // The same for windows, which close on quiet input too (T5).
constexpr uint64_t kRowEpochBytes = 4u << 20;
constexpr size_t kMaxForks = 2048;

class Planner {
 public:
  Planner(const JobSpec& job, std::vector<ResolvedInput> inputs, const PlanOptions& options)
      : job_(job), inputs_(std::move(inputs)), options_(options) {
    RS_CHECK(options.cores > 0, "a machine has a core");
    inputs_.resize(job.inputs());
  }

  StatusOr<JobPlan> plan() {
    if (is_classic() && job_.has_tee_or_union())
      return make_error(ErrorId::kBadStage, "the classic command has neither `tee` nor `union`",
                        {{"next", "use rainstorm submit"}});
    plan_.notes = job_.notes;
    if (!is_classic()) RS_RETURN_IF_ERROR(check_effects(job_, options_.state, &plan_.notes));
    note_kafka_copy(job_, &plan_.notes);
    if (options_.rate == 0) note_arrival_times(job_, &plan_.notes);
    const BindOptions binding{options_.emit_changes, options_.no_chain, options_.early_windows, is_classic(),
                              !options_.state};
    RS_ASSIGN_OR_RETURN(logical, bind_job(job_, binding));
    logical_ = std::move(logical);
    wants_circuit_ = wants_circuit(job_, logical_, options_);
    const LogicalNode& sink = logical_.sink();
    plan_.notes.insert(plan_.notes.begin(), logical_.notes.begin(), logical_.notes.end());
    plan_.result = sink.layout.result;
    plan_.outputs = std::move(logical_.outputs);
    if (job_.describes_outputs) plan_.outputs.resize(job_.stages.size() + 1);
    RS_RETURN_IF_ERROR(check_weights_are_kept(job_, logical_));
    if (!is_classic()) warn_of_results(job_, logical_, &plan_.notes);
    RS_RETURN_IF_ERROR(start_inputs());
    place_output(0);
    for (index_ = 0; index_ < job_.stages.size(); ++index_) RS_RETURN_IF_ERROR(lower_stage());
    std::vector<PlannedSink> sinks;
    for (; sinks.size() < logical_.sinks; ++index_) sinks.push_back(lower_sink());
    finish_segment(segment(std::move(sinks)), &plan_);
    for (const Graph& each : plan_.segments) RS_RETURN_IF_ERROR(check_quarantining_tables(each));
    for (size_t i = 0; i < plan_.segments.size() && carries_partitions(); ++i)
      std::ranges::move(carry_partitions(&plan_.segments[i], older_times_[i]), std::back_inserter(plan_.notes));
    quote_written_joins(job_, &plan_.notes);
    if (job_.rules().has_binary_rows)
      std::ranges::for_each(plan_.segments, [](Graph& each) { choose_table_layouts(&each); });
    if (wants_circuit_) form_circuits(options_, &plan_);
    RS_CHECK(plan_.segments.size() == plan_.programs.size() + 1, "a program stands between two segments");
    return std::move(plan_);
  }

 private:
  // One of the chains that hold the present end of a pipeline.
  struct Sender {
    PipelineEnd end;
    TimeFlow time;
  };
  // The rows of a source or a branch, up to the join or union that takes them or up to the sink.
  struct Pipeline {
    std::vector<Sender> senders;                        // There are several from a union until the next group of tasks.
    bool keyed = false;                                 // Its batches bring keys of their own.
    FieldSpec key = {};                                 // Where the next aggregate finds its key.
    bool sorted = false;                                // A program that gets the whole input has been planned.
    bool is_aggregated = false, is_repeatable = false;  // See PlannedSink.
  };
  Pipeline& pipeline() { return pipelines_[pipeline_]; }
  const Pipeline& pipeline() const { return pipelines_[pipeline_]; }
  const PipelineEnd& first_end() const { return pipeline().senders.at(0).end; }
  const std::vector<TaskId>& group() const { return first_end().tasks; }

  const LogicalNode& node() const { return logical_.stage(index_); }  // That of the current stage or sink.

  PlannedSegment segment(std::vector<PlannedSink> sinks) {
    return {job_, options_, segment_, std::move(sinks), std::move(graph_), logical_};
  }

  PlannedSink rows_for(const LogicalNode* sink) const {
    PlannedSink rows{
        .node = sink, .is_aggregated = pipeline().is_aggregated, .is_repeatable = pipeline().is_repeatable};
    for (const Sender& sender : pipeline().senders) rows.ends.push_back(sender.end);
    return rows;
  }

  PlannedSink lower_sink() {
    pipeline_ = job_.pipeline_of(node().stage);
    add_converter(node(), default_tasks());
    append_row_verbs(node().before);
    const VerbPtr& verb = node().verb;
    const bool collects = verb && verb->traits().stateful;  // It holds JSON records until their CSV header is known.
    if (collects) shorten_epochs();
    if (collects) add_collecting_task({.routing = Routing::kHash, .combine = verb}, "flatten", "").fold = verb;
    if (const VerbPtr& last = collects ? node().after : verb) append(last);
    const VerbPtr writer = record_writer(job_.source_of(node().stage.input), node().sink);
    if (writer && node().layout.partitioning.empty()) append(writer);
    return rows_for(&node());
  }

  Status lower_stage() {
    const StageSpec& spec = node().stage;
    pipeline_ = job_.pipeline_of(spec);
    plan_.stages.push_back({.text = spec.is_tee() && !spec.origin ? spec.argv[0] : spec.text,
                            .input = spec.input,
                            .branch = spec.branch,
                            .other_input = spec.other_input,
                            .other_branch = spec.other_branch,
                            .link = spec.link,
                            .id = node().id,
                            .output = in_words_of_query(node().output, spec.origin.get()),
                            .is_compiled = spec.origin != nullptr});
    add_clock_tasks();
    const size_t segments = plan_.segments.size();
    if (has_built_in_sort(node(), job_, options_)) {
      sort_rows();
    } else {
      append_row_verbs(node().before);
      RS_RETURN_IF_ERROR(stage(spec));
      if (node().after) append(node().after);
      if (node().weight_restorer) append_row_verbs({node().weight_restorer});
    }
    if (node().timed && job_.rules().holds_watermarks) note_time_spread();
    // A program between two segments has no task.
    if (plan_.segments.size() == segments) list_stage(spec);
    add_converter(node(), static_cast<uint32_t>(group().size()));
    place_output(index_ + 1);
    return Ok();
  }

  void note_time_spread() {
    if (timing_of(task(group()[0])).kind != ResultTiming::Kind::kEventTime) return;
    TimeSpread& spread = pipeline().senders[0].time.spread();
    spread.pass(node());
    if (!broken(Variant::kOtherTimesIgnored)) older_times_[plan_.segments.size()][group()[0]] = spread.older_micros();
  }

  void list_stage(const StageSpec& spec) {
    planned().group = group_number(first_end());
    for (TaskId id : group()) task(id).stages.push_back(text_without_pipeline(spec));
    if (job_.has_tee_or_union()) {
      graph_.stage_groups.push_back(group_number(first_end()));
    } else if (!graph_.joined.empty() && group() == graph_.sources) {
      graph_.source_stages.push_back(static_cast<uint32_t>(index_));
    }
  }

  void add_converter(const LogicalNode& owner, uint32_t tasks) {
    const VerbPtr& verb = owner.converter;
    if (verb == nullptr) return;
    connect(TaskKind::kDurable, verb->traits().one_task != nullptr || joins_circuit(verb) ? 1 : tasks,
            {{.routing = Routing::kHash, .combine = verb}}, "changes");
    for (const TaskId id : group()) {
      task(id).fold = verb;
      task(id).emit_changes = emits_changes();
    }
    pipeline().senders[0].time.pass_task(job_.source_of(owner.stage.input).connector().gives_rows);
    pipeline().keyed = false;
    if (weighted::has_row_without_input(*verb)) tick_every(kTimerTickNs);
  }

  bool carries_partitions() const { return job_.rules().has_partition_clocks && options_.plans_partitions; }

  // A clock must see all rows of a partition, so outside the sources it has a task of its own (T7).
  void add_clock_tasks() {
    const size_t own = pipeline_;
    const std::vector<std::optional<TimeUse>> uses = node().timed.value_or(TimedStage()).uses;
    for (size_t side = 0; side < uses.size(); ++side) {
      if (side > 0) pipeline_ = job_.other_pipeline(node().stage);
      bool is_needed = false;
      std::vector<OutputSpec> outputs;
      for (const Sender& sender : pipeline().senders) {
        is_needed |= sender.time.needs_clock_task(logical_.input_of(node(), side), uses[side]);
        outputs.push_back(sender.time.output_to_clock_task());
      }
      if (!is_needed) continue;
      connect(TaskKind::kDurable, 1, outputs, "clock");
    }
    pipeline_ = own;
  }

  // Both the branch and the rest of the pipeline continue in forks of the present chains.
  Status lower_tee(const StageSpec& tee) {
    Pipeline& branch = pipelines_[job_.other_pipeline(tee)] = pipeline();
    for (Pipeline* each : {&branch, &pipeline()})
      for (Sender& sender : each->senders) sender.end = add_fork(sender.end, &graph_);
    return plan_link(tee, 2 * branch.senders.size());
  }

  // A union has no tasks. The stages after it run in the chains of both inputs, and the next tasks receive from both.
  Status lower_union(const StageSpec& stage) {
    const size_t own = pipeline_, other = job_.other_pipeline(stage);
    pipeline_ = other;
    append_row_verbs(node().before_second);
    const Pipeline second = pipeline();
    pipeline_ = own;
    Pipeline& first = pipeline();
    first.senders.insert(first.senders.end(), second.senders.begin(), second.senders.end());
    first.keyed |= second.keyed;
    if (first.keyed) append(by_verb({}));  // The lines of both inputs are their own keys.
    first.is_aggregated &= second.is_aggregated;
    first.sorted = first.is_repeatable = false;
    return plan_link(stage, 0);
  }

  // A result that is used twice doubles the chains after it, so a short job could have very many.
  Status plan_link(const StageSpec& stage, size_t added_forks) {
    planned().kind = "verb";
    planned().tasks = static_cast<uint32_t>(group().size());
    planned().chained = true;
    if ((forks_ += added_forks) <= kMaxForks) return Ok();
    return at_stage(
        job_, stage,
        make_error(ErrorId::kBadStage, absl::StrCat("the plan would have more than ", kMaxForks / 2, " paths"),
                   {{"next", "use fewer branches after a union, or split the job in two"}}));
  }

  // Records that this output, or what it is computed from, passes at the present end of the chain.
  void place_output(size_t number) {
    if (!job_.describes_outputs) return;
    for (const Sender& sender : pipeline().senders) {
      const uint32_t chain = chain_number(sender.end.input, sender.end.fork);
      const auto position = static_cast<uint32_t>(chain_of(task(sender.end.tasks[0]), chain).size());
      plan_.outputs[number].places.push_back({group_number(sender.end), chain, position});
    }
  }

  uint32_t group_number(const PipelineEnd& end) const {
    return static_cast<uint32_t>(
        std::ranges::count_if(std::span(graph_.tasks).first(end.tasks[0].value), begins_group));
  }

  StatusOr<JoinedInput> bind_input(size_t input) const {
    const SourceSpec& source = job_.source_of(input);
    const ResolvedInput& found = inputs_[input];
    JoinedInput bound{.source = {.connector = source.scheme,
                                 .config = found.config,
                                 .packed = found.packed,
                                 .endless = source.unbounded(),
                                 .dates = source.dates},
                      .files = found.files};
    bound.source.keeps_appends_whole = source.scheme == "stream" && source.settings.contains("changes");
    bound.source.quarantines = source.settings.contains("on_error");
    if (source.is_external() || source.is_generated() || (source.on_cluster() && bound.files.empty()))
      for (const PathPattern& path : source.paths) bound.source.names.push_back(path.text);
    if (source.scheme == "tail") bound.source.config = tail_config(source.settings);
    if (sample::is_sample(source)) bound.source.config = sample::config_of(source);
    if (table::is_written(source)) bound.source.config = table::config_of(table::definition_of(source).value());
    RS_RETURN_IF_ERROR(bind_multiline(source, options_.state, &bound.source));
    bind_table_records(job_, input, bound.files, &bound.source);
    if (!source.table || options_.cluster || is_live(source) || bound.files.empty()) return bound;
    RS_CHECK(bound.files.size() == source.table->files.size(), "each file of the table was looked at");
    for (size_t i = 0; i < bound.files.size(); ++i) bound.files[i].records = source.table->files[i];
    return bound;
  }

  Status start_inputs() {
    pipelines_.resize(job_.pipelines());
    for (size_t input = 0; input < job_.inputs(); ++input) {
      pipelines_[input].senders.push_back(
          {{}, TimeFlow(job_.source_of(input), inputs_[input].files.size(), job_.rules())});
      pipelines_[input].is_repeatable = job_.source_of(input).connector().repeatable;
      plan_.source_outputs.push_back(logical_.nodes[input].output);
    }
    const auto keeps_logs = [](const LogicalNode& later, size_t, bool*) -> std::optional<bool> {
      if (later.timed) return false;
      return later.is_sink() ? std::optional(later.sink.connector().keeps_logs) : std::nullopt;
    };
    RS_ASSIGN_OR_RETURN(first, bind_input(0));
    plan_.source_tasks = count_source_tasks(job_, logical_, inputs_, options_);
    start_segment(std::move(first.source), plan_.source_tasks);
    graph_.files = std::move(first.files);
    graph_.sink_keeps_logs = !carries_partitions() && job_.source.connector().names_logs &&
                             logical_.on_any_path(logical_.nodes[0], keeps_logs);
    if (const VerbPtr& read = logical_.nodes[0].verb) append(read);
    for (const TaskId id : graph_.sources) task(id).joined_chains.resize(job_.joined.size());
    for (pipeline_ = 1; pipeline_ < job_.inputs(); ++pipeline_) {
      RS_ASSIGN_OR_RETURN(joined, bind_input(pipeline_));
      graph_.joined.push_back(std::move(joined));
      pipeline().senders[0].end = {graph_.sources, static_cast<uint32_t>(pipeline_)};
      if (const VerbPtr& read = logical_.nodes[pipeline_].verb) append(read);
    }
    for (pipeline_ = 0; pipeline_ < job_.inputs(); ++pipeline_)
      add_converter(logical_.nodes[pipeline_], default_tasks());
    pipeline_ = 0;
    return Ok();
  }

  PlannedStage& planned() { return plan_.stages.back(); }
  TaskSpec& task(TaskId id) { return graph_.tasks[id.value]; }

  void start_segment(SourceBinding source, uint32_t sources) {
    graph_ = {};
    graph_.former_text_rules = job_.revision.former_text_rules;
    graph_.job_id = options_.job_id;
    graph_.revision = job_.revision.number;
    graph_.max_line_bytes = graph_.read_line_bytes = options_.max_line_bytes;
    graph_.program_limits = options_.program_limits;
    graph_.stages_before = static_cast<uint32_t>(plan_.stages.size());
    graph_.source = std::move(source);
    if (plan_.segments.empty()) graph_.policy.rate = options_.rate;
    merge_senders(add_group(TaskKind::kSource, sources, "source", &graph_));
    graph_.sources = group();
    segment_ = {};
    pipeline().keyed = false;
    pipeline().key = {};
  }

  // From now on these tasks hold all rows of the pipeline.
  void merge_senders(PipelineEnd end) {
    std::vector<Sender>& senders = pipeline().senders;
    for (; senders.size() > 1; senders.pop_back()) senders[0].time.merge(senders.back().time);
    senders[0].end = std::move(end);
  }

  // Adds a group of tasks after the present ones, and connects every task with every one. `shapes` has an output for
  // each sender, or one for all.
  void connect(TaskKind kind, uint32_t count, const std::vector<OutputSpec>& shapes, const std::string& name) {
    const PipelineEnd next = add_group(kind, count, name, &graph_);
    link_senders(pipeline(), next, shapes);
    merge_senders(next);
    if (count > 1 && shapes[0].routing == Routing::kHash) pipeline().senders[0].time.mix();
    pipeline().is_repeatable &= kind != TaskKind::kDurable;
  }

  void link_senders(const Pipeline& from, const PipelineEnd& to, const std::vector<OutputSpec>& shapes) {
    for (size_t i = 0; i < from.senders.size(); ++i)
      link_groups(from.senders[i].end, to, shapes[i % shapes.size()], &graph_);
  }

  // Returns the set of the current stage's branch, unless another output of these tasks has that for the same input
  // (T8).
  uint64_t clock_set_for(const PipelineEnd& end) {
    if (broken(Variant::kBranchesShareClocks)) return 0;
    const uint32_t branch = node().stage.branch;
    uint64_t set = branch == 0 ? 0 : hash64(branch_ids_[branch - 1]);
    while (!clock_sets_.emplace(plan_.segments.size(), end.tasks[0], end.input, set).second) ++set;
    return set;
  }

  void tick_every(int64_t ns) {
    int64_t& tick_ns = graph_.policy.tick_ns;
    tick_ns = tick_ns == 0 ? ns : std::min(tick_ns, ns);
  }

  // The end of an input travels as a watermark, and needs an epoch even while the live inputs are quiet.
  void report_ends_of_inputs() {
    graph_.has_watermarks = true;
    tick_every(kTimerTickNs);
  }

  // Returns the outputs that feed one input of the current stage, for each sender. `side` is 1 for the right input of a
  // join.
  StatusOr<std::vector<OutputSpec>> feed(const OutputSpec& shape, size_t side, bool prompt) {
    const StageSpec& stage = node().stage;
    const std::optional<TimedStage>& timed = node().timed;
    const Edge& input = logical_.input_of(node(), side);
    if (timed && !input.only_appends() && !timed->takes_updates) return refuse_updates(job_, input.updated_at, stage);
    const std::optional<TimeUse> use = timed ? timed->uses.at(side) : std::nullopt;
    std::vector<OutputSpec> outputs;
    for (Sender& from : pipelines_[side == 0 ? pipeline_ : job_.other_pipeline(stage)].senders) {
      OutputSpec& output = outputs.emplace_back(shape);
      if (timed) {
        if (use && use->is_event_time) from.time.warn(stage, input, *use, &plan_.notes);
        std::string note = from.time.enter_timed_stage(input, use, &output);
        if (!note.empty() && stage.is_join()) note.insert(0, side == 0 ? "left: " : "right: ");
        if (!note.empty() && std::ranges::count(planned().time, note) == 0) planned().time.push_back(std::move(note));
        output.clock_set = clock_set_for(from.end);
        graph_.has_watermarks = true;
        segment_.has_clock |= output.clock.has_value();
        const bool waits = use && (!use->is_event_time || (output.clock && output.clock->idle_micros > 0));
        if (waits) tick_every(timed->takes_updates ? kTimerTickNs : kWindowTickNs);
        if (output.clock && output.clock->is_revised && !input.ends) tick_every(kTimerTickNs);  // For jumps (T2).
        if (use && use->is_event_time) from.time.mix();
      }
      from.time.pass_task(prompt);
    }
    return outputs;
  }

  bool is_classic() const { return options_.cluster && options_.cluster->classic; }

  // One task of a stage that may grow gets its lines as several would.
  Routing spread(const StageSpec& stage, uint32_t count) const {
    if (count == 1 && stage.parallel_most == 0) return Routing::kOne;
    return is_classic() ? pipeline().keyed ? Routing::kHash : Routing::kSpread : Routing::kRotate;
  }

  Status stage(const StageSpec& stage) {
    if (stage.is_tee()) return lower_tee(stage);
    if (stage.link == StageSpec::Link::kUnion) return lower_union(stage);
    if (stage.framed) return framed_operator(stage);
    if (stage.kind == StageSpec::Kind::kProgram) return program(stage, stage.argv, nullptr);
    if (const std::optional<StandIn>& stand_in = node().stand_in) {
      planned().note = stand_in->why;
      return program(stage, bounded_command(*stand_in, logical_, options_), &*stand_in);
    }
    planned().kind = "verb";
    return node().is_stateless() ? stateless(stage, node().verb) : aggregate(stage, node().verb);
  }

  bool next_groups_by_key() const {
    const VerbPtr& next = logical_.consumer_of(node()).verb;
    return !options_.no_chain && next && next->traits().stateful && next->key();
  }

  Status stateless(const StageSpec& stage, const VerbPtr& verb) {
    const auto present = static_cast<uint32_t>(group().size());
    uint32_t wanted = stage.parallel != 0 && !stage.by_default ? stage.parallel : present;
    // The key that the classic command gives an operator is not one of its stages (add_classic_keys).
    const bool keys_operator =
        is_classic() && verb->key() && stage.parallel == 0 && logical_.consumer_of(node()).stage.framed;
    bool alone = (options_.no_chain && !keys_operator) || wanted != present || stage.parallel_most > 0;
    if (node().keeps_tasks) {
      if (stage.parallel_most > 0 && !is_classic()) return cannot_rescale(job_, stage);
      if (wanted != present && !is_classic())
        plan_.notes.push_back(absl::StrCat("`", stage.text, "` runs in the ", present,
                                           present == 1 ? " task" : " tasks",
                                           " before it, because a window or a join needs the rows in their order"));
      alone = false;
    }
    if (alone) connect(TaskKind::kTransparent, wanted, {{.routing = spread(stage, wanted)}}, stage.argv[0]);
    planned().tasks = static_cast<uint32_t>(group().size());
    planned().chained = !alone;
    if (node().fused) {
      planned().kind = "verb, on rows";
      return Ok();
    }
    // `words` and `by` right before an aggregate only say where its key is: the combiner finds it itself, unless the
    // batches bring keys of an earlier one.
    if (const std::optional<FieldSpec> key = verb->key(); key && next_groups_by_key() && !pipeline().keyed) {
      pipeline().key = *key;
      if (job_.describes_outputs && key->kind == FieldSpec::Kind::kWords) plan_.outputs[index_ + 1].finish = {verb};
      return Ok();
    }
    append(verb);
    const KeyEffect keys = verb->traits().keys;
    if (keys == KeyEffect::kSets) pipeline().keyed = true;
    if (keys == KeyEffect::kDrops) pipeline().keyed = false;
    // The word stays the key though its line is changed.
    if (keys == KeyEffect::kSplits && !value_is_key()) append(by_verb({}));
    return Ok();
  }

  // True if the lines need no separate keys: they reach the next aggregate unchanged, and no operator wants the keys.
  bool value_is_key() {
    pipeline().keyed = is_classic();  // there it is spread by key at once
    if (pipeline().keyed) return false;
    pipeline().keyed = logical_.on_any_path(node(), [](const LogicalNode& next, size_t, bool*) -> std::optional<bool> {
      if (next.is_sink() || next.stage.framed) return next.stage.framed;
      if (!next.verb || next.verb->traits().keys != KeyEffect::kKeeps) return false;
      const OperatorTraits traits = next.verb->traits();
      return !traits.keeps_lines || traits.planned_as_edit ? std::optional(true) : std::nullopt;
    });
    return !pipeline().keyed;
  }

  void append(const VerbPtr& verb) {
    for (const Sender& sender : pipeline().senders) append_operator(sender.end, verb, &graph_);
  }

  // Appends what ends or begins a program on rows between the previous stage and the current one.
  void append_row_verbs(const std::vector<VerbPtr>& verbs) {
    for (const VerbPtr& verb : verbs) {
      append(verb);
      if (const KeyEffect keys = verb->traits().keys; keys != KeyEffect::kKeeps)
        pipeline().keyed = keys == KeyEffect::kSets;
    }
  }

  bool joins_circuit(const VerbPtr& verb) const { return wants_circuit_ && emits_changes() && suits_circuit(verb); }
  uint32_t default_tasks() const { return script_parallelism(job_) > 0 ? script_parallelism(job_) : options_.cores; }
  uint32_t task_count(const StageSpec& stage) const {
    return stage.parallel == 0 || (stage.by_default && script_parallelism(job_) > 0) ? default_tasks() : stage.parallel;
  }

  // In revision 0, a task to which no key is hashed would have a clock without a watermark, and hold all windows open.
  uint32_t keyed_task_count(const StageSpec& stage) {
    if (job_.rules().has_partition_clocks || !keeps_clock(logical_, node())) return task_count(stage);
    if (stage.parallel == 0 || stage.by_default) return 1;
    if (std::max(stage.parallel, stage.parallel_most) > 1)
      plan_.notes.push_back("no later window closes until each task of `" + stage.text + "` has emitted rows");
    return stage.parallel;
  }

  Status aggregate(const StageSpec& stage, VerbPtr spec) {
    const std::optional<FieldSpec> own_key = spec->key();
    if (own_key && own_key->kind != FieldSpec::Kind::kLine) {  // `count csv:3` is `by csv:3 | count`
      if (pipeline().keyed) append(by_verb(*own_key));
      if (pipeline().key.kind == FieldSpec::Kind::kWords)
        append(words_verb());  // The combiner no longer splits the lines.
      plan_.keys_of_words |= pipeline().key.kind == FieldSpec::Kind::kWords;
      pipeline().key = *own_key;
    }
    if (own_key) spec = spec->with_key(pipeline().key);
    const std::string& name = stage.argv[0];
    const OperatorTraits traits = spec->traits();
    const bool ends_early = node().ends_early && (traits.needs_end || !traits.passes_rows);
    if (traits.needs_end && emits_changes() && !ends_early) {
      const char* const live =
          stage.type() == VerbType::kTop ? "; on a terminal, `stats ... | top` is shown as a live table" : "";
      return make_error(ErrorId::kOptionClash, needs_end(job_, name),
                        {{"next", absl::StrCat("remove ", name, ", or ", final_result_advice(job_), live)}});
    }
    if (ends_early) report_ends_of_inputs();
    if (weighted::has_row_without_input(*spec) || (traits.has_timers && emits_changes())) tick_every(kTimerTickNs);
    const bool serves_join = !traits.passes_rows && may_end_for_join();
    const VerbPtr combine = stage.is_join() ? join_input_verb(*spec, 0, !options_.state) : spec;
    RS_ASSIGN_OR_RETURN(output, feed({.routing = Routing::kHash, .combine = combine}, 0,
                                     traits.passes_rows || ends_early || serves_join));
    if (const Edge& input = logical_.input_of(node());
        !input.only_appends() && !is_classic() && !(input.has_weights && node().output.has_weights))
      plan_.notes.push_back(absl::StrCat("`", input.updated_at, "` emits a row for each change, and `", stage.text,
                                         "` takes each of them as a new row; for a result over the final values, ",
                                         final_result_advice(job_)));
    const bool written = stage.parallel != 0 && !stage.by_default;
    const bool is_single =
        traits.one_task != nullptr || (traits.one_task_by_default && !written) || joins_circuit(spec);
    const uint32_t count = is_single ? 1 : keyed_task_count(stage);
    if (stage.is_join()) shorten_epochs();
    connect(TaskKind::kDurable, count, output, name);
    if (stage.is_join()) RS_RETURN_IF_ERROR(connect_right_input(stage, *spec));
    for (TaskId id : group()) {
      task(id).fold = spec;
      task(id).emit_changes = emits_changes() && !ends_early;
      task(id).ends_early = serves_join;
    }
    planned().tasks = count;
    planned().shuffled = stage.type() != VerbType::kLimit;
    planned().durable = true;
    if (std::string state = spec->describe_state(); !state.empty()) planned().time.push_back(std::move(state));
    segment_.aggregates |= !traits.passes_rows;
    if (!traits.passes_rows) pipeline().is_aggregated = !serves_join;  // Otherwise rows leave before the last epoch.
    pipeline().keyed = false;
    pipeline().key = {};
    return Ok();
  }

  Status connect_right_input(const StageSpec& stage, const Verb& join) {
    Pipeline& right = pipelines_[job_.other_pipeline(stage)];
    const JoinFacts facts = join_facts(join);
    const Edge& right_rows = logical_.input_of(node(), 1);
    const bool right_ends = !job_.unbounded() || std::ranges::all_of(right.senders, reports_end);
    const bool retracts = facts.emits_unmatched && facts.keeps_all_rows && !node().output.has_weights;
    if (!right_ends && (facts.waits_for_right || retracts))
      return refuse_endless_right_input(job_, stage, facts.waits_for_right);
    const VerbPtr combine = join_input_verb(join, 1, !options_.state);
    RS_ASSIGN_OR_RETURN(output, feed({.routing = Routing::kHash, .combine = combine}, 1, true));
    for (TaskId id : group()) {
      task(id).right_from = static_cast<uint32_t>(task(id).in.size());
      task(id).stores_right = facts.stores_right;
    }
    link_senders(right, first_end(), output);
    if (facts.keeps_all_rows) planned().time.emplace_back("keeps all rows of each input until the other one ends");
    if (facts.keeps_all_rows && !logical_.input_of(node()).ends && !right_rows.ends && !node().output.has_weights)
      plan_.notes.push_back(endless_join_note(stage));
    TimeFlow of_right = right.senders[0].time;
    for (const Sender& sender : right.senders) of_right.merge(sender.time);
    pipeline().senders[0].time.join(of_right);
    // A left join passes a row with a null key on at once, without waiting for the final values of the other input.
    pipeline().is_aggregated |= right.is_aggregated && (!facts.emits_unmatched || !job_.rules().appends_left_joins);
    pipeline().sorted = false;
    return Ok();
  }

  bool emits_changes() const { return options_.emit_changes || job_.unbounded(); }

  // All inputs and branches share their epochs, so no program can end one segment and begin another while there are
  // several.
  bool precedes_join() const {
    return std::ranges::any_of(std::span(job_.stages).subspan(index_), &StageSpec::has_second_input);
  }
  static bool reports_end(const Sender& sender) { return sender.time.ends_before_job(); }
  // If an aggregate emits as soon as its own input has ended, a later join need not store its other input.
  bool may_end_for_join() {
    const bool may_end = options_.state ? job_.rules().logs_key_filters : job_.rules().ends_built_ins_early;
    return may_end && job_.inputs() > 1 && !emits_changes() && !node().timed && precedes_join() &&
           std::ranges::all_of(pipeline().senders, reports_end);
  }
  bool follows_tee() const { return std::ranges::any_of(std::span(job_.stages).first(index_), &StageSpec::is_tee); }
  bool has_also() const {
    return std::ranges::any_of(job_.stages, [this](const StageSpec& stage) { return job_.ends_also(stage); });
  }

  // How to run a program that needs all of its input in one process.
  std::string whole_input_advice(const std::string& program) const {
    if (has_also()) return "run it in a job of its own; in a job with `also`, programs get their input in batches";
    if (follows_tee())
      return "run it on the output afterwards; in a job with `tee`, programs get their input in batches";
    if (precedes_join()) return "move it after the last join or union, or run it first and read its output";
    return one_process_advice(job_, program, options_.cluster.has_value());
  }

  // Returns true if a program that could be one process runs in batches instead, so that its rows keep their
  // partitions. Warns if that is needed but could change what the program does.
  bool separates_partitions(const std::vector<std::string>& argv) {
    if (!carries_partitions() || (pipeline().senders.size() == 1 && pipeline().senders[0].time.is_one_partition()))
      return false;
    const bool reaches_clock = partitions_reach_clock(logical_, node());
    if (!reaches_clock && !partitions_reach_stream(logical_, node())) return false;
    if (treats_lines_alone(argv, logical_.input_of(node()).form == Edge::Form::kRecords)) return true;
    plan_.notes.push_back(mixed_partitions_note(node().stage, reaches_clock, !looks_beyond_a_line(argv)));
    return false;
  }

  Status program(const StageSpec& stage, const std::vector<std::string>& argv, const StandIn* stand_in) {
    ProgramSpec spec{
        .argv = argv, .stage = stage.text, .meant = meant_instead(argv, index_ == 0 && job_.source.is_stdin())};
    if (stand_in != nullptr) spec.env.push_back("LC_ALL=" + stand_in->locale);
    spec.spills = stand_in != nullptr && stand_in->spill_options != nullptr;
    std::string name = argv[0].substr(argv[0].rfind('/') + 1);
    if (program_traits(argv[0]).is_grep) spec.ok_exits = {0, 1};
    const bool in_batches = options_.state || precedes_join() || follows_tee() || has_also();
    if (!in_batches && stage.parallel == 0 && (spec.spills || !separates_partitions(argv))) {
      planned().kind = "program, one process";
      finish_segment(segment({rows_for(nullptr)}), &plan_);
      plan_.programs.push_back(spec);
      start_segment({.connector = "stdin"}, 1);
      graph_.stream = "the output of " + argv[0];
      pipeline().senders[0].time.pass_program();
      return Ok();
    }
    const bool sorts = in_batches && job_.rules().sorts_whole_input && (spec.spills || pipeline().sorted);
    if (sorts && has_one_task(stage) && !emits_changes()) return whole_input_program(std::move(spec), name);
    if (looks_beyond_a_line(argv)) {
      std::string command;
      for (const std::string& word : argv) absl::StrAppend(&command, command.empty() ? "" : " ", quote_word(word));
      if (sorts && emits_changes())
        return make_error(ErrorId::kBeyondLine, needs_end(job_, name), {{"next", final_result_advice(job_)}});
      return make_error(ErrorId::kBeyondLine,
                        absl::StrCat("`", stage.text, "` depends on more than one line, so it cannot run in batches"),
                        {{"next", sorts ? "omit the task count" : whole_input_advice(command)}});
    }
    planned().kind = "program, one process for each epoch";
    graph_.policy.live_min_ns = kProgramEpochNs;
    graph_.policy.live_max_ns = std::max(graph_.policy.live_max_ns, 2 * kProgramEpochNs);
    segment_.batch_programs = true;
    return add_program_tasks(stage, spec, name);
  }

  // Sources combine nothing for a sort or a join, so long epochs would only push their rows out of the cache. With a
  // state, each epoch costs a commit.
  void shorten_epochs() {
    if (job_.rules().shortens_row_epochs && !options_.state && group() == graph_.sources)
      graph_.policy.epoch_made_bytes = kRowEpochBytes;
  }

  void sort_rows() {
    RS_CHECK(!node().before.empty(), "a program computes the keys");
    append_row_verbs({node().before.begin(), node().before.end() - 1});
    shorten_epochs();
    const VerbPtr sort = built_in_sort(*node().before.back());
    if (node().ends_early) report_ends_of_inputs();
    add_collecting_task({.routing = Routing::kHash, .combine = sort}, "sort", "verb").fold = sort;
  }

  // Under a state, `sort` and the programs after it run once, on all lines that their task has logged.
  Status whole_input_program(ProgramSpec spec, const std::string& name) {
    spec.whole_input = true;
    add_collecting_task({}, name, "program, one process at the end of the input").program = std::move(spec);
    return Ok();
  }

  TaskSpec& add_collecting_task(const OutputSpec& output, const std::string& name, const char* kind) {
    pipeline().sorted = segment_.aggregates = pipeline().is_aggregated = true;
    connect(TaskKind::kDurable, 1, {output}, name);
    pipeline().senders[0].time.pass_task(node().ends_early);
    pipeline().keyed = false;
    if (node().is_sink()) return task(group()[0]);
    planned().kind = kind;
    planned().durable = true;
    return task(group()[0]);
  }

  // True for an operator on finite input in a live job.
  bool ends_with_input() const { return job_.rules().ends_operators_early && node().ends_early; }

  // An operator has state exactly if its lines are routed by key (engine/framed/operator_work.h).
  Status framed_operator(const StageSpec& stage) {
    RS_CHECK(stage.kind == StageSpec::Kind::kProgram, "an operator is a program");
    planned().kind = absl::StrCat(stage.rows ? "operator on rows, " : "operator, ",
                                  pipeline().keyed ? "with state for each key" : "without keys or state");
    if (pipeline().keyed) tick_every(kTimerTickNs);
    segment_.operators = true;
    const std::string& path = stage.argv[0];
    ProgramSpec spec{.argv = stage.argv, .stage = stage.text, .framed = true};
    if (stage.rows) spec.env.emplace_back(framed::kRowsVariable);
    if (!stage.time.column.empty()) spec.env.emplace_back(framed::kEventTimeVariable);
    if (ends_with_input()) spec.env.emplace_back(kEndsWithInputVariable);
    if (ends_with_input()) report_ends_of_inputs();
    return add_program_tasks(stage, spec, path.substr(path.rfind('/') + 1));
  }

  Status add_program_tasks(const StageSpec& stage, const ProgramSpec& spec, const std::string& name) {
    const uint32_t count = pipeline().keyed ? keyed_task_count(stage) : task_count(stage);
    RS_CHECK(pipeline().key.kind == FieldSpec::Kind::kLine, "only an aggregate finds its key itself");
    // Timers and `on_end` emit rows after the input has ended, so a join must wait for the end of the job.
    const bool ends = job_.rules().ends_operators_early ? logical_.input_of(node()).ends : !job_.unbounded();
    const bool awaits_end = job_.rules().ends_built_ins_early && ends && precedes_join();
    const bool is_prompt = !spec.framed || ends_with_input() || !(pipeline().keyed || awaits_end);
    RS_ASSIGN_OR_RETURN(output,
                        feed({.routing = pipeline().keyed ? Routing::kHash : spread(stage, count)}, 0, is_prompt));
    connect(TaskKind::kDurable, count, output, name);
    for (TaskId id : group()) task(id).program = spec;
    uint64_t bytes = std::max<uint64_t>(1, kProgramEpochBytes / graph_.sources.size());
    graph_.policy.epoch_bytes = std::min(graph_.policy.epoch_bytes, bytes);
    planned().tasks = count;
    planned().shuffled = pipeline().keyed;
    planned().durable = true;
    pipeline().keyed = false;
    return Ok();
  }

  const JobSpec& job_;
  std::vector<ResolvedInput> inputs_;
  const PlanOptions& options_;
  LogicalPlan logical_;
  JobPlan plan_;
  Graph graph_;
  std::vector<Pipeline> pipelines_;  // By JobSpec::pipeline().
  size_t pipeline_ = 0;              // That of the current stage.
  size_t forks_ = 0;
  bool wants_circuit_ = false;
  const std::vector<std::string> branch_ids_ = branch_ids(job_, "/");
  std::set<std::tuple<size_t, TaskId, uint32_t, uint64_t>> clock_sets_;  // Those in use, by segment, group and input.
  std::map<size_t, OlderTimes> older_times_;                             // By segment.
  SegmentTraits segment_;
  size_t index_ = 0;
};
}  // namespace

StatusOr<JobPlan> plan_job(const JobSpec& job, const std::vector<ResolvedInput>& inputs, const PlanOptions& options) {
  if (!options.cluster) {
    RS_RETURN_IF_ERROR(check_runs_here(job));
    return Planner(job, inputs, options).plan();
  }
  RS_CHECK(std::ranges::all_of(job.joined, &SourceSpec::on_cluster), "the inputs of its joins are in the cluster");
  RS_CHECK(job.source.on_cluster() && !options.cluster->output.empty(), "its input and its output are in the cluster");
  RS_RETURN_IF_ERROR(check_cluster_sinks(job));
  StatusOr<JobPlan> plan = Planner(job, inputs, with_cluster_choices(job, options)).plan();
  RS_CHECK(!plan.ok() || plan->segments.size() == 1, "no program runs for the whole stream there");
  return plan;
}
}  // namespace rs
