#include "plan/plan.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/chunk.h"
#include "engine/framed/operator_process.h"
#include "operators/by/by.h"
#include "operators/registry.h"
#include "operators/words/words.h"
#include "plan/beyond_line.h"
#include "plan/multiline.h"
#include "plan/rows/effects.h"
#include "plan/table/columns.h"
#include "plan/table/ends.h"
#include "plan/words.h"

namespace rs {
namespace {
// In one process credit is memory that a receiver may owe while it waits for the disk, 40 ms at 0.8 GB/s. Of many
// channels together it is at most an eighth of the memory.
constexpr uint64_t kCreditBytes = 32u << 20;
constexpr uint64_t kCreditShare = 8;
constexpr int64_t kProgramEpochNs = 20 * 1'000'000;  // E1: 20 x the time of a spawn, about 1 ms for a C program
constexpr uint64_t kProgramEpochBytes = 16u << 20;   // E1: an epoch that feeds a batch program or an operator
constexpr int64_t kTimerTickNs = 500 * 1'000'000;    // How often an idle job gives an operator's timers an epoch.
constexpr uint64_t kMadeBytes = 4u << 20;         // of an epoch where no key is counted, by each source (design/0023)
constexpr uint64_t kMadeLoggedBytes = 12u << 20;  // the same with a state, which pays for each epoch

// On a cluster a commit takes about a millisecond and several syncs, and what is on its way between two tasks has to
// fit into a socket's queue.
constexpr uint64_t kClusterCreditBytes = 4u << 20;
constexpr uint64_t kClusterEpochBytes = 8u << 20;          // of each source, while the job is behind
constexpr uint64_t kClusterCountedEpochBytes = 32u << 20;  // the same where keys are counted: fewer state changes
// For each split a replica also reads the entries of the file around it, so long splits cost less; but it takes several
// for each source to share the work out evenly.
constexpr uint64_t kClusterSplitBytes = 4u << 20;  // at most
constexpr uint64_t kClusterSplits = 8;             // for each source, if they are no shorter than kSplitBytes then
constexpr int64_t kClusterLiveNs = 20'000'000, kClusterLiveMostNs = 50'000'000;
// Every task of an operator commits every epoch. With an epoch for each 10 ms watch, those commits queue up and add
// more latency than this minimum age, which puts two watches into one epoch.
constexpr int64_t kClusterOperatorLiveNs = 15'000'000;
constexpr uint64_t kClusterMemoryBytes = 1u << 30;  // Half of it is for `sort`, which spills into the job's directory.
constexpr uint32_t kClusterShortEpochs = 64;        // of a job with a rate: a slow sync must not stop it

class Planner {
 public:
  Planner(const JobSpec& job, const std::vector<InputFile>& files, const PlanOptions& options,
          const ClusterOptions* cluster = nullptr)
      : job_(job), files_(files), options_(options), cluster_(cluster) {
    RS_CHECK(options.cores > 0, "a machine has a core");
  }

  StatusOr<JobPlan> plan() {
    plan_.notes = job_.notes;
    if (!is_classic()) RS_RETURN_IF_ERROR(check_effects(job_, options_.state, &plan_.notes));
    RS_ASSIGN_OR_RETURN(table, resolve_columns(job_, options_.former_text_rules, options_.no_chain));
    table_ = std::move(table);
    plan_.notes.insert(plan_.notes.begin(), table_.notes.begin(), table_.notes.end());
    plan_.result = table_.result;
    SourceBinding source = source_binding();
    RS_RETURN_IF_ERROR(bind_multiline(job_, options_.state, &source));
    start_segment(std::move(source), source_count());
    graph_.sink_keeps_logs = job_.sink.connector().keeps_logs && job_.source.connector().names_logs;
    graph_.files = files_;
    if (table_.read) append(table_.read);
    if (table_.read && !cluster_ && !is_live(job_.source) && !files_.empty()) {
      RS_CHECK(files_.size() == job_.source.table->files.size(), "each file of the table was looked at");
      for (size_t i = 0; i < files_.size(); ++i) graph_.files[i].records = job_.source.table->files[i];
    }
    plan_.source_tasks = static_cast<uint32_t>(group_.size());
    for (index_ = 0; index_ < job_.stages.size(); ++index_) {
      plan_.stages.push_back({.text = job_.stages[index_].text});
      append_row_verbs();
      const size_t segments = plan_.segments.size();
      RS_RETURN_IF_ERROR(stage(job_.stages[index_]));
      if (table_.checks.contains(index_)) append(table_.checks.at(index_));
      if (plan_.segments.size() > segments) continue;  // a program between two of them
      for (TaskId id : group_) task(id).stages.push_back(job_.stages[index_].text);
    }
    append_row_verbs();
    if (table_.write) append(table_.write);
    if (const VerbPtr writer = record_writer(job_)) append(writer);
    if (cluster_) {
      finish_on_cluster();
    } else {
      finish_with_sink();
    }
    RS_CHECK(plan_.segments.size() == plan_.programs.size() + 1, "a program stands between two segments");
    return std::move(plan_);
  }
  std::vector<std::vector<TaskId>> processes() const { return processes_; }

 private:
  SourceBinding source_binding() const {
    SourceBinding source{.connector = job_.source.scheme,
                         .config = options_.source_config,
                         .packed = options_.packed,
                         .endless = job_.source.unbounded()};
    if (job_.source.on_cluster() && files_.empty())
      for (const PathPattern& path : job_.source.paths) source.names.push_back(path.text);
    return source;
  }

  // A stateless first stage with a written parallelism decides how many tasks read.
  uint32_t source_count() const {
    if (options_.sources > 0) return options_.sources;
    const bool file_on_stdin = job_.source.is_stdin() && !files_.empty();
    if (options_.packed || !(job_.source.connector().parallel || file_on_stdin)) return 1;
    if (cluster_ && (cluster_->classic || cluster_->rate > 0)) return 1;
    const bool written = !job_.stages.empty() && job_.stages[0].parallel != 0 && !job_.stages[0].by_default &&
                         job_.stages[0].parallel_most == 0;  // who reads stays
    return written && is_stateless(job_.stages[0]) ? job_.stages[0].parallel : options_.cores;
  }

  StatusOr<ParsedVerb> verb_of(const StageSpec& stage) const {  // `stage` is one of job_.stages.
    const auto index = static_cast<size_t>(&stage - job_.stages.data());
    if (table_.stand_ins.contains(index)) return ParsedVerb(table_.stand_ins.at(index));
    const VerbPtr& resolved = table_.verbs[index];
    return resolved ? ParsedVerb(resolved) : parse_verb(stage.argv, options_.former_text_rules, job_.former_tables);
  }

  VerbPtr built_in(const StageSpec& stage) const {  // Null if a program does it.
    if (stage.kind != StageSpec::Kind::kVerb) return nullptr;
    const StatusOr<ParsedVerb> parsed = verb_of(stage);
    return parsed.ok() && std::holds_alternative<VerbPtr>(*parsed) ? std::get<VerbPtr>(*parsed) : nullptr;
  }

  bool is_stateless(const StageSpec& stage) const {
    const VerbPtr verb = built_in(stage);
    return verb && !verb->traits().stateful;
  }

  PlannedStage& planned() { return plan_.stages.back(); }
  TaskSpec& task(TaskId id) { return graph_.tasks[id.value]; }

  TaskId add_task(TaskKind kind, const std::string& name) {
    TaskId id(static_cast<uint32_t>(graph_.tasks.size()));
    graph_.tasks.push_back({.name = name, .kind = kind});
    return id;
  }

  void start_segment(SourceBinding source, uint32_t sources) {
    graph_ = {};
    graph_.former_text_rules = options_.former_text_rules;
    graph_.job_id = options_.job_id;
    graph_.max_line_bytes = graph_.read_line_bytes = options_.max_line_bytes;
    graph_.program_limits = options_.program_limits;
    graph_.stages_before = static_cast<uint32_t>(plan_.stages.size());
    graph_.source = std::move(source);
    if (plan_.segments.empty()) graph_.policy.rate = options_.rate;
    group_.clear();
    for (uint32_t s = 0; s < sources; ++s) group_.push_back(add_task(TaskKind::kSource, absl::StrCat("source.", s)));
    graph_.sources = group_;
    parallel_ = sources;
    keyed_ = aggregates_ = programs_ = operators_ = false;
    key_ = {};
  }

  // A new group of tasks behind the present one; every task is connected with every one.
  std::vector<TaskId> connect(TaskKind kind, uint32_t count, const OutputSpec& shape, const std::string& name) {
    RS_CHECK(count > 0 && !group_.empty(), "somebody sends, and somebody receives");
    std::vector<TaskId> next;
    for (uint32_t t = 0; t < count; ++t) next.push_back(add_task(kind, absl::StrCat(name, ".", t)));
    for (TaskId from : group_) {
      OutputSpec output = shape;
      for (TaskId to : next) {
        ChannelId channel(static_cast<uint32_t>(graph_.channels.size()));
        graph_.channels.push_back({from, to});
        output.channels.push_back(channel);
        task(to).in.push_back(channel);
      }
      task(from).outputs.push_back(std::move(output));
    }
    group_ = next;
    parallel_ = count;
    return next;
  }

  bool is_classic() const { return cluster_ && cluster_->classic; }

  // One task of a stage that may grow gets its lines as several would.
  Routing spread(const StageSpec& stage, uint32_t count) const {
    if (count == 1 && stage.parallel_most == 0) return Routing::kOne;
    return is_classic() ? keyed_ ? Routing::kHash : Routing::kSpread : Routing::kRotate;
  }

  Status stage(const StageSpec& stage) {
    if (stage.framed) return framed_operator(stage);
    if (stage.kind == StageSpec::Kind::kProgram) return program(stage, stage.argv, nullptr);
    StatusOr<ParsedVerb> parsed = verb_of(stage);
    if (!parsed.ok()) return parsed.status();
    if (const auto* stand_in = std::get_if<StandIn>(&*parsed)) {
      planned().note = stand_in->why;
      return program(stage, bounded(*stand_in), stand_in);
    }
    const VerbPtr& verb = std::get<VerbPtr>(*parsed);
    planned().kind = "verb";
    return verb->traits().stateful ? aggregate(stage, verb) : stateless(stage, verb);
  }

  bool spills(const StageSpec& stage) const {
    if (stage.kind != StageSpec::Kind::kVerb) return false;
    const StatusOr<ParsedVerb> parsed = verb_of(stage);
    return parsed.ok() && std::holds_alternative<StandIn>(*parsed) &&
           std::get<StandIn>(*parsed).spill_options != nullptr;
  }

  // The programs that spill to disk share half of the memory.
  std::vector<std::string> bounded(const StandIn& program) const {
    std::vector<std::string> argv = program.argv;
    if (program.spill_options == nullptr) return argv;
    const auto sharers = std::ranges::count_if(job_.stages, [this](const StageSpec& stage) { return spills(stage); });
    RS_CHECK(sharers > 0, "one of the stages is this one");
    const uint64_t share = options_.memory_bytes / 2 / static_cast<uint64_t>(sharers);
    const std::vector<std::string> limits = program.spill_options(share, options_.temp_folder);
    argv.insert(argv.begin() + 1, limits.begin(), limits.end());
    return argv;
  }

  bool next_groups_by_key() const {
    if (options_.no_chain || index_ + 1 >= job_.stages.size()) return false;
    const VerbPtr next = built_in(job_.stages[index_ + 1]);
    return next && next->traits().stateful && next->key();
  }

  bool is_operator(size_t index) const { return index < job_.stages.size() && job_.stages[index].framed; }

  Status stateless(const StageSpec& stage, const VerbPtr& verb) {
    uint32_t wanted = stage.parallel != 0 && !stage.by_default ? stage.parallel : parallel_;
    // The key that the classic command gives an operator is not one of its stages (add_classic_keys).
    const bool keys_operator = is_classic() && verb->key() && stage.parallel == 0 && is_operator(index_ + 1);
    bool alone = (options_.no_chain && !keys_operator) || wanted != parallel_ || stage.parallel_most > 0;
    if (alone) connect(TaskKind::kTransparent, wanted, {.routing = spread(stage, wanted)}, stage.argv[0]);
    planned().tasks = static_cast<uint32_t>(group_.size());
    planned().chained = !alone;
    if (table_.fused.contains(index_)) {
      planned().kind = "verb, on rows";
      planned().note = table_.fused.at(index_);
      return Ok();
    }
    // `words` and `by` right before an aggregate only say where its key is: the combiner finds it itself, unless the
    // batches bring keys of an earlier one.
    if (const std::optional<FieldSpec> key = verb->key(); key && next_groups_by_key() && !keyed_) {
      key_ = *key;
      return Ok();
    }
    append(verb);
    const KeyEffect keys = verb->traits().keys;
    if (keys == KeyEffect::kSets) keyed_ = true;
    if (keys == KeyEffect::kDrops) keyed_ = false;
    // The word stays the key though its line is changed.
    if (keys == KeyEffect::kSplits && !value_is_key()) append(by_verb({}));
    return Ok();
  }

  // True if the lines need no separate keys: they reach the next aggregate unchanged, and no operator wants the keys.
  bool value_is_key() {
    keyed_ = is_classic();  // there it is spread by key at once
    if (keyed_) return false;
    for (size_t i = index_ + 1; i < job_.stages.size(); ++i) {
      keyed_ = is_operator(i);
      if (keyed_) return false;
      const VerbPtr verb = built_in(job_.stages[i]);
      if (!verb || verb->traits().keys != KeyEffect::kKeeps) return true;
      keyed_ = !verb->traits().keeps_lines || verb->traits().planned_as_edit;
      if (keyed_) return false;
    }
    return true;
  }

  void append(const VerbPtr& verb) {
    for (TaskId id : group_) task(id).chain.push_back(verb);
  }

  // Appends what ends or begins a program on rows between the previous stage and the current one.
  void append_row_verbs() {
    if (!table_.before.contains(index_)) return;
    for (const VerbPtr& verb : table_.before.at(index_)) {
      append(verb);
      if (const KeyEffect keys = verb->traits().keys; keys != KeyEffect::kKeeps) keyed_ = keys == KeyEffect::kSets;
    }
  }

  Status aggregate(const StageSpec& stage, VerbPtr spec) {
    const std::optional<FieldSpec> own_key = spec->key();
    if (own_key && own_key->kind != FieldSpec::Kind::kLine) {  // `count csv:3` is `by csv:3 | count`
      if (keyed_) append(by_verb(*own_key));
      if (key_.kind == FieldSpec::Kind::kWords) append(words_verb());  // The combiner no longer splits the lines.
      plan_.keys_of_words |= key_.kind == FieldSpec::Kind::kWords;
      key_ = *own_key;
    }
    if (own_key) spec = spec->with_key(key_);
    const std::string& name = stage.argv[0];
    if (spec->traits().needs_end && emits_changes()) {
      const char* const live = name == "top" ? "; on a terminal, `stats ... | top` is shown as a live table" : "";
      return make_error(ErrorId::kOptionClash, needs_end(name),
                        {{"next", absl::StrCat("remove ", name, ", or ", final_result_advice(), live)}});
    }
    const OperatorTraits traits = spec->traits();
    if (updating_ != nullptr && !is_classic())
      plan_.notes.push_back(absl::StrCat("`", updating_->text, "` emits a row for each change, and `", stage.text,
                                         "` takes each of them as a new row; for a result over the final values, ",
                                         final_result_advice()));
    if (emits_changes() && !traits.passes_rows && name != "distinct") updating_ = &stage;
    const bool written = stage.parallel != 0 && !stage.by_default;
    const bool single = traits.one_task != nullptr || (traits.one_task_by_default && !written);
    const uint32_t count = single ? 1 : stage.parallel != 0 ? stage.parallel : options_.cores;
    connect(TaskKind::kDurable, count, {.routing = Routing::kHash, .combine = spec}, name);
    for (TaskId id : group_) {
      task(id).fold = spec;
      task(id).emit_changes = emits_changes();
    }
    planned().tasks = count;
    planned().shuffled = planned().durable = true;
    (traits.passes_rows ? deduplicates_ : aggregates_) = true;
    keyed_ = false;
    key_ = {};
    return Ok();
  }

  bool emits_changes() const { return options_.emit_changes || job_.source.unbounded(); }

  // How to turn the job's unbounded source into one that ends.
  const char* bounded_input_advice() const {
    RS_CHECK(job_.source.unbounded(), "only an unbounded source needs this advice");
    if (job_.source.scheme == "stream") return "read the stream's current contents with until=end";
    return job_.source.on_cluster() ? "read the current contents with hydfs: instead of tail:hydfs:"
                                    : "read the current contents with file: instead of tail:";
  }

  std::string needs_end(const std::string& name) const {
    return name + " produces its result only at the end of the input, " +
           (job_.source.unbounded() ? "but this source never ends" : "so it cannot emit changes");
  }

  const char* final_result_advice() const {
    return job_.source.unbounded() ? bounded_input_advice() : "omit --emit changes";
  }

  // How to run a program that needs all of its input in one process.
  std::string whole_input_advice(const std::string& program) const {
    const std::string how =
        cluster_
            ? "pipe the result into the program: rainstorm submit '...' | " + program
            : std::string("omit --state and any task count (such as 4x), so that one process reads the whole input");
    if (!job_.source.unbounded()) return "use count, distinct or top if one of them fits; otherwise, " + how;
    return absl::StrCat("use count or distinct if one of them fits; otherwise, ", bounded_input_advice(), " and ", how);
  }

  Status program(const StageSpec& stage, const std::vector<std::string>& argv, const StandIn* stand_in) {
    ProgramSpec spec{.argv = argv, .stage = stage.text, .meant = meant_instead(argv)};
    if (stand_in != nullptr) spec.env.push_back("LC_ALL=" + stand_in->locale);
    spec.spills = stand_in != nullptr && stand_in->spill_options != nullptr;
    std::string name = argv[0].substr(argv[0].rfind('/') + 1);
    if (name == "grep" || name == "egrep" || name == "fgrep" || name == "zgrep" || name == "rg") spec.ok_exits = {0, 1};
    if (!options_.state && stage.parallel == 0) {
      planned().kind = "program, one process";
      finish({.mode = SinkMode::kStream});
      plan_.programs.push_back(spec);
      start_segment({.connector = "stdin"}, 1);
      graph_.stream = "the output of " + argv[0];
      return Ok();
    }
    const bool sorts = options_.state && !job_.former_tables && (spec.spills || sorted_);
    const bool single = stage.parallel_most == 0 && (stage.parallel <= 1 || stage.by_default);
    if (sorts && single && !emits_changes()) return whole_input_program(std::move(spec), name);
    if (looks_beyond_a_line(argv)) {
      std::string command;
      for (const std::string& word : argv) absl::StrAppend(&command, command.empty() ? "" : " ", quote_word(word));
      if (sorts && emits_changes())
        return make_error(ErrorId::kBeyondLine, needs_end(name), {{"next", final_result_advice()}});
      return make_error(ErrorId::kBeyondLine,
                        absl::StrCat("`", stage.text, "` depends on more than one line, so it cannot run in batches"),
                        {{"next", sorts ? "omit the task count" : whole_input_advice(command)}});
    }
    planned().kind = "program, one process for each epoch";
    graph_.policy.live_min_ns = kProgramEpochNs;
    graph_.policy.live_max_ns = std::max(graph_.policy.live_max_ns, 2 * kProgramEpochNs);
    programs_ = true;
    add_program_tasks(stage, spec, name);
    return Ok();
  }

  // Under a state, `sort` and the programs after it run once, on all lines that their task has logged.
  Status whole_input_program(ProgramSpec spec, const std::string& name) {
    spec.whole_input = sorted_ = aggregates_ = true;
    connect(TaskKind::kDurable, 1, {}, name);
    task(group_[0]).program = std::move(spec);
    planned().kind = "program, one process at the end of the input";
    planned().durable = true;
    keyed_ = false;
    return Ok();
  }

  // An operator has state exactly if its lines are routed by key (engine/framed/operator_work.h).
  Status framed_operator(const StageSpec& stage) {
    RS_CHECK(stage.kind == StageSpec::Kind::kProgram, "an operator is a program");
    planned().kind = absl::StrCat(stage.rows ? "operator on rows, " : "operator, ",
                                  keyed_ ? "with state for each key" : "without keys or state");
    if (keyed_) graph_.policy.tick_ns = kTimerTickNs;
    operators_ = true;
    const std::string& path = stage.argv[0];
    ProgramSpec spec{.argv = stage.argv, .stage = stage.text, .framed = true};
    if (stage.rows) spec.env.emplace_back(framed::kRowsVariable);
    add_program_tasks(stage, spec, path.substr(path.rfind('/') + 1));
    return Ok();
  }

  void add_program_tasks(const StageSpec& stage, const ProgramSpec& spec, const std::string& name) {
    uint32_t count = stage.parallel != 0 ? stage.parallel : options_.cores;
    RS_CHECK(key_.kind == FieldSpec::Kind::kLine, "only an aggregate finds its key itself");
    connect(TaskKind::kDurable, count, {.routing = keyed_ ? Routing::kHash : spread(stage, count)}, name);
    for (TaskId id : group_) task(id).program = spec;
    uint64_t bytes = std::max<uint64_t>(1, kProgramEpochBytes / graph_.sources.size());
    graph_.policy.epoch_bytes = std::min(graph_.policy.epoch_bytes, bytes);
    planned().tasks = count;
    planned().shuffled = keyed_;
    planned().durable = true;
    keyed_ = false;
  }

  // The parser can't know which programs there are: a mistyped verb and a bare path come to light at the start.
  std::string meant_instead(const std::vector<std::string>& argv) const {
    if (const std::string verb = near_verb(argv[0]); !verb.empty()) return "did you mean the verb " + verb + "?";
    const bool reads_stdin = index_ == 0 && job_.source.is_stdin() && argv.size() == 1;
    return reads_stdin ? "if it is a file to read, use file:" + argv[0] + " as the source" : "";
  }

  // All tasks send there what they refuse. Behind a program that is one process it is another part of the job, with a
  // file of its own.
  void add_quarantine() {
    const TaskId aside = add_task(TaskKind::kSink, "quarantine.0");
    const size_t part = plan_.segments.size() + 1;
    const SinkMode local = options_.state ? SinkMode::kAppend : SinkMode::kTemporary;
    task(aside).sink = {.mode = cluster_ ? SinkMode::kToken : local,
                        .path = part == 1 ? options_.quarantine : absl::StrCat(options_.quarantine, ".", part),
                        .refused = true};
    for (uint32_t from = 0; from < aside.value; ++from) {
      const ChannelId channel(static_cast<uint32_t>(graph_.channels.size()));
      graph_.channels.push_back({TaskId(from), aside});
      task(aside).in.push_back(channel);
      task(TaskId(from)).outputs.push_back({.channels = {channel}, .refused = true});
    }
    RS_CHECK(options_.max_line_bytes <= kLargestLineLimitBytes, "what passes can be read");
    graph_.read_line_bytes = kLargestLineLimitBytes;
  }

  void finish(const SinkSpecPhysical& sink) {
    RS_CHECK(sink.mode == SinkMode::kStream || !sink.path.empty(), "a file has a name");
    if (!aggregates_) graph_.policy.epoch_made_bytes = options_.state ? kMadeLoggedBytes : kMadeBytes;
    if (plan_.segments.empty()) pace_followed_cluster();
    if (!options_.quarantine.empty()) add_quarantine();
    connect(TaskKind::kSink, 1, {}, "sink");
    task(group_[0]).sink = sink;
    const uint64_t share = options_.memory_bytes / kCreditShare / graph_.channels.size();
    graph_.credit_bytes = std::clamp(share, uint64_t{kChunkBytes}, kCreditBytes);
    fit_epochs_to_sink();
    plan_.segments.push_back(std::move(graph_));
  }

  // Tasks of the last stage that need not wait for each other, or write files of their own, have a sink each, in their
  // own process. Else one sink puts their lines in order.
  void finish_on_cluster() {
    if (!options_.quarantine.empty()) add_quarantine();
    const std::vector<TaskId> last = group_;
    const bool to_folder = cluster_->output.ends_with('/');
    const auto sink_of = [&](size_t number) {
      const std::string part = to_folder ? absl::StrCat("part-", absl::Dec(number + 1, absl::kZeroPad5)) : "";
      return token_sink(cluster_->output + part);
    };
    const uint32_t before = static_cast<uint32_t>(graph_.tasks.size());
    const bool grows = !job_.stages.empty() && job_.stages.back().parallel_most > 0;
    const bool paired = cluster_->classic || to_folder || (last.size() == 1 && !grows);
    if (paired) {
      for (uint32_t i = 0; i < last.size(); ++i) {
        const TaskId to = add_task(TaskKind::kSink, absl::StrCat("sink.", i));
        const ChannelId channel(static_cast<uint32_t>(graph_.channels.size()));
        graph_.channels.push_back({last[i], to});
        task(to).in.push_back(channel);
        task(to).sink = sink_of(i);
        task(last[i]).outputs.push_back({.channels = {channel}});
      }
    } else {
      connect(TaskKind::kSink, 1, {}, "sink");
      task(group_[0]).sink = sink_of(0);
    }
    for (uint32_t id = 0; id < before; ++id) processes_.push_back({TaskId(id)});
    for (uint32_t id = before; id < graph_.tasks.size(); ++id) {
      if (paired) {
        processes_[last[id - before].value].push_back(TaskId(id));
      } else {
        processes_.push_back({TaskId(id)});
      }
    }
    pace_on_cluster();
    fit_epochs_to_sink();
    plan_.segments.push_back(std::move(graph_));
  }

  void fit_epochs_to_sink() {
    const uint64_t of_each_source = job_.sink.connector().epoch_bytes / graph_.sources.size();
    graph_.policy.epoch_bytes = std::min(graph_.policy.epoch_bytes, of_each_source);
  }

  SinkSpecPhysical token_sink(std::string name) const {
    SinkSpecPhysical sink{.mode = SinkMode::kToken, .path = std::move(name), .config = options_.sink_config};
    if (job_.sink.on_cluster()) sink.connector = job_.sink.scheme;
    return sink;
  }

  // A source that follows the cluster spaces its splits itself (connectors/watch_timer.h), so an epoch need not age.
  void pace_followed_cluster() {
    if (job_.source.on_cluster() && job_.source.unbounded() && options_.rate == 0 && !programs_)
      graph_.policy.live_min_ns = cluster_ && operators_ ? kClusterOperatorLiveNs : 0;
  }

  void pace_on_cluster() {
    graph_.credit_bytes = kClusterCreditBytes;
    SourcePolicy& policy = graph_.policy;
    const uint64_t bytes = aggregates_ && !emits_changes() ? kClusterCountedEpochBytes : kClusterEpochBytes;
    policy.epoch_bytes = std::min(policy.epoch_bytes, bytes);
    uint64_t input = 0;
    for (const InputFile& file : files_) input += file.at_start.size;
    input = job_.source.unbounded() ? UINT64_MAX : std::max(input, cluster_->input_bytes);
    policy.split_bytes = std::clamp(input / (kClusterSplits * graph_.sources.size()), kSplitBytes, kClusterSplitBytes);
    policy.live_min_ns = std::max(policy.live_min_ns, kClusterLiveNs);
    policy.live_max_ns = std::max(policy.live_max_ns, kClusterLiveMostNs);
    if (policy.rate > 0) graph_.window_epochs = kClusterShortEpochs;
    pace_followed_cluster();
  }

  void finish_with_sink() {
    if (job_.sink.on_cluster()) return finish(token_sink(job_.sink.path));
    SinkSpecPhysical sink{.path = job_.sink.path, .overwrite = options_.overwrite, .header = table_.header};
    if (job_.sink.is_stdout() || options_.sink_is_stream) {
      sink.mode = SinkMode::kStream;
    } else if (!options_.state) {
      sink.mode = SinkMode::kTemporary;
    } else if (aggregates_ && !emits_changes()) {
      sink.mode = SinkMode::kFinal;
    } else {
      const bool again =
          !aggregates_ && !programs_ && !operators_ && !deduplicates_ && job_.source.connector().repeatable;
      sink.mode = again ? SinkMode::kAppendLean : SinkMode::kAppend;
    }
    finish(sink);
  }

  const JobSpec& job_;
  const std::vector<InputFile>& files_;
  const PlanOptions& options_;
  const ClusterOptions* const cluster_;  // null: all of it runs in one process
  std::vector<std::vector<TaskId>> processes_;
  TableStages table_;
  JobPlan plan_;
  Graph graph_;
  std::vector<TaskId> group_;  // the tasks that hold the present end of the pipeline
  uint32_t parallel_ = 1;
  bool keyed_ = false;                                              // batches bring keys of their own
  FieldSpec key_;                                                   // where the next aggregate finds its key
  bool aggregates_ = false, programs_ = false, operators_ = false;  // `programs_` stands for batch programs only.
  bool deduplicates_ = false;                                       // A stateful verb passes rows on in each epoch.
  bool sorted_ = false;                  // A program that gets the whole input has been planned.
  const StageSpec* updating_ = nullptr;  // The last stage whose rows replace earlier ones.
  size_t index_ = 0;
};
}  // namespace

std::vector<std::string> JobPlan::quarantines() const {
  std::vector<std::string> paths;
  for (const Graph& segment : segments) {
    for (const TaskSpec& task : segment.tasks) {
      if (task.sink && task.sink->refused) paths.push_back(task.sink->path);
    }
  }
  return paths;
}

Status check_runs_here(const JobSpec& job) {
  const auto needs_cluster = [](const char* what) {
    return make_error(ErrorId::kBadScheme, what, {{"next", "run the same job with rainstorm submit '...'"}});
  };
  if (job.sink.on_cluster() && job.sink.path.ends_with('/'))
    return needs_cluster("only a job on a cluster can write to a directory, with one file per task");
  for (const StageSpec& stage : job.stages)
    if (stage.parallel_most > 0)
      return make_error(ErrorId::kBadParallel, absl::StrCat("`", stage.text, "`: a range of tasks requires a cluster"),
                        {{"next", absl::StrCat("specify a fixed number, such as ", stage.parallel_most,
                                               "x, or use rainstorm submit '...'")}});
  return Ok();
}

StatusOr<JobPlan> plan_job(const JobSpec& job, const std::vector<InputFile>& files, const PlanOptions& options) {
  RS_RETURN_IF_ERROR(check_runs_here(job));
  return Planner(job, files, options).plan();
}

StatusOr<ClusterPlan> plan_cluster_job(const JobSpec& job, const std::vector<InputFile>& files,
                                       const ClusterOptions& options) {
  RS_CHECK(job.source.on_cluster() && !options.output.empty(), "its input and its output are in the cluster");
  const std::string& output = job.sink.path;
  if (job.sink.scheme == "hydfs" && (output.starts_with(".streams/") || output.starts_with(".stream-data/")))
    return make_error(ErrorId::kFileName, "the name " + output + " is reserved for streams",
                      {{"next", "write to the stream instead: > stream:NAME"}});
  const PlanOptions common{.cores = options.tasks,
                           .state = true,
                           .emit_changes = options.emit_changes || options.classic,
                           .no_chain = options.classic,
                           .sources = options.sources,
                           .rate = options.rate,
                           .memory_bytes = kClusterMemoryBytes,
                           .temp_folder = ".",
                           .max_line_bytes = options.max_line_bytes,
                           .quarantine = options.quarantine,
                           .program_limits = options.program_limits,
                           .source_config = options.source_config};
  Planner planner(job, files, common, &options);
  StatusOr<JobPlan> plan = planner.plan();
  if (!plan.ok()) return plan.status();
  RS_CHECK(plan->segments.size() == 1, "no program runs for the whole stream there");
  return ClusterPlan{std::move(plan->segments[0]), planner.processes(), std::move(plan->stages), std::move(plan->notes),
                     std::move(plan->result)};
}
}  // namespace rs
