#include "plan/bind/bind_rows.h"

#include <algorithm>

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "operators/join/timed_line.h"
#include "operators/lines/identity/identity.h"
#include "operators/order/sort/sort.h"
#include "operators/planning/event_time.h"
#include "operators/planning/row_builder.h"
#include "operators/planning/run_rows.h"
#include "operators/program_traits.h"
#include "operators/registry.h"
#include "plan/bind/inputs.h"
#include "plan/bind/lookup_tables.h"
#include "plan/bind/pending_time.h"
#include "plan/bind/unique_key.h"
#include "plan/sample/ends.h"
#include "plan/syntax/spelling.h"

#include "connectors/changes.h"
#include "operators/aggregate/stats/plan.h"
#include "operators/project/branch/union.h"
#include "operators/project/where/where.h"
#include "operators/weighted/open_windows.h"
#include "operators/weighted/plan.h"
#include "operators/weighted/temporal_filter.h"
#include "plan/bind/bind_sink.h"
#include "plan/bind/changes.h"
#include "plan/bind/dates.h"
#include "plan/query.h"
#include "plan/sample/select_files.h"

namespace rs {
namespace {
// A column without a declared type has one if the function that computes it always gives the same kind of value.
DataType type_of_column(const RowColumn& column) {
  using enum DataType::Kind;
  if (column.declared != nullptr && column.declared->kind != kAny) return column.declared->named("");
  constexpr std::pair<rows::Type, DataType::Kind> kKinds[] = {
      {rows::Type::kBoolean, kBoolean}, {rows::Type::kInteger, kInt64},     {rows::Type::kDecimal, kDecimal},
      {rows::Type::kFloat, kDouble},    {rows::Type::kTime, kTimestampUtc}, {rows::Type::kDuration, kDuration},
      {rows::Type::kText, kText},       {rows::Type::kJson, kJson}};
  for (const auto& [tag, kind] : kKinds)
    if (column.type == tag) return {kind};
  return {};
}

// Sets the columns, the group key and the event times of an edge.
void describe_rows(const RowBuilder& rows, const std::vector<RowColumn>& batch_keys, Edge* edge) {
  edge->form = rows.is_plain() ? Edge::Form::kLines : rows.is_open() ? Edge::Form::kRecords : Edge::Form::kColumns;
  for (const RowColumn& key : rows.keys().empty() ? batch_keys : rows.keys()) edge->group_key.push_back(key.name);
  if (rows.window() && rows.window()->time) edge->event_times.push_back(rows.window()->time_text);
  if (rows.is_plain()) return;
  for (const RowColumn& column : rows.columns()) {
    edge->columns.push_back({column.name, type_of_column(column)});
    if (!rows.window() && rows.lag_of(column.slot)) edge->event_times.push_back(column.name);
    if (rows.is_window_bound(column.slot)) edge->window_bounds.push_back(column.name);
  }
}

class RowBinder {
 public:
  RowBinder(const JobSpec& job, const BindOptions& options, LogicalPlan* plan)
      : job_(job), options_(options), pipelines_(job.pipelines()), parsed_next_(job.inputs()), plan_(*plan) {}

  Status bind() {
    mark_needs_for_weights();
    for (uint32_t input = 0; input < job_.inputs(); ++input) {
      begin(input);
      RS_RETURN_IF_ERROR(begin_changes());
      describe_rows(builder(), {}, &plan_.nodes[input].output);
    }
    pipeline_ = 0;
    note_output();
    for (index_ = 0; index_ < job_.stages.size(); ++index_) RS_RETURN_IF_ERROR(bind_stage(job_.stages[index_]));
    for (; plan_.sources + index_ < plan_.nodes.size(); ++index_) RS_RETURN_IF_ERROR(bind_sink());
    if (job_.describes_outputs) plan_.outputs = describe_outputs(plan_, noted_rows_);
    for (size_t input = 0; input < job_.inputs(); ++input) plan_.nodes[input].verb = reader(input);
    for (Pipeline& each : pipelines_) {
      for (std::string& note : each.rows.notes)
        if (!unknown_ && (&each == pipelines_.data() || std::ranges::count(plan_.notes, note) == 0))
          plan_.notes.push_back(std::move(note));
    }
    return Ok();
  }

 private:
  // The rows of a source or a branch, up to the join or union that takes them or up to the sink. A branch begins as a
  // copy, so it repeats the row stages that no program has taken yet, for the columns that it uses.
  struct Pipeline {
    RowBuilder rows;
    uint32_t input = 0;                 // The source from which it descends.
    std::vector<RowColumn> batch_keys;  // The keys of a `by`, while they travel beside the lines as keys of batches.
    bool has_reader = false;            // The first operator after the source is known.
    bool ragged = false;
    bool is_live = false;                    // It has rows of an endless source.
    bool has_only_line_verbs = false;        // No stage since its last plain lines needs rows by itself.
    std::string lost_at;                     // The last stage that turned rows into plain lines.
    const StageSpec* time_setter = nullptr;  // The last `window` or `expire`.
  };
  LogicalNode& node() { return plan_.stage(index_); }  // That of the current stage, or the sink.
  Pipeline& pipeline() { return pipelines_[pipeline_]; }
  const Pipeline& pipeline() const { return pipelines_[pipeline_]; }
  RowBuilder& builder() { return pipeline().rows; }
  const RowBuilder& builder() const { return pipeline().rows; }
  const SourceSpec& source() const { return job_.source_of(pipeline().input); }

  bool allows_weights() const { return job_.rules().has_weights && !options_.is_classic; }
  bool emits_changes(const LogicalNode& node) const {
    return allows_weights() && (options_.emit_changes || (job_.unbounded() && !node.ends_early));
  }

  // It runs first, because an aggregate that needs weights works on rows, and so do the stages that give it its key.
  void mark_needs_for_weights() {
    std::vector<bool> expires(job_.pipelines());
    for (size_t index = 0; index < job_.stages.size(); ++index) {
      LogicalNode& each = plan_.stage(index);
      const VerbDescriptor* const verb = verb_of_stage(each.stage);
      auto follows_expiry = expires[job_.pipeline_of(each.stage)];
      if (verb != nullptr && verb->type == VerbType::kExpiry) follows_expiry = true;
      if (verb == nullptr || !verb->traits.stateful || !emits_changes(each)) continue;
      each.wants_weights =
          verb->type == VerbType::kTop || is_followed_by_need_for_weights(job_, plan_, each, follows_expiry);
      follows_expiry = false;
    }
  }

  Status begin_changes() {
    LogicalNode& read = plan_.nodes[pipeline_];
    pipeline().is_live = source().unbounded();
    RS_RETURN_IF_ERROR(
        bind_source_changes(job_, source(), options_.emit_changes || job_.unbounded(), &builder(), &read));
    if (read.output.has_weights && !read.converter && job_.any_sink(&SinkSpec::is_view))
      read.converter = weighted::plan_kept_rows(&builder());
    if (read.converter) note_first_reader(has_change_messages(source()) || builder().parsed_input());
    return Ok();
  }

  Status bind_sink() {
    pipeline_ = job_.pipeline_of(node().stage);
    RS_RETURN_IF_ERROR(check_time_taken(nullptr));
    if (node().sink.connector().takes_rows && node().sink.json && !unknown_) restore_keys();
    const Edge input = keep_expired_rows(plan_, node(), &builder());
    if (change_format_of(node().sink.settings) != ChangeFormat::kNone) restore_keys();
    RS_ASSIGN_OR_RETURN(has_signs, unknown_ ? false : bind_sink_changes(node().sink, input, &builder()));
    const SinkRows rows{&builder(),         unknown_,
                        pipeline().lost_at, [this](rows::Slot line) { flush(line); },
                        has_signs,          options_.is_transient};
    return bind_sink_rows(sink_job(job_, node().stage.branch), plan_.nodes[node().inputs[0]], rows, &node());
  }

  Status bind_stage(const StageSpec& stage) {
    pipeline_ = job_.pipeline_of(stage);
    const Edge& from = plan_.input_of(node());
    Edge output{.unique_key = from.unique_key, .key_recurs = from.key_recurs, .key_lost_at = from.key_lost_at};
    std::optional<RowBuilder> before;
    if (key_depends_on_input(stage, from)) before = builder();
    planned_ = {};
    set_labels(stage, stage.origin ? &stage.origin->labels : nullptr);
    if (const Status status = follow(stage); !status.ok()) return at_stage(job_, stage, status);
    set_labels(stage, nullptr);
    if (!stage.is_tee()) follow_unique_key(stage, before, builder(), &output);
    describe_rows(builder(), pipeline().batch_keys, &output);
    describe_changes(&output);
    node().output = std::move(output);
    note_output();
    return Ok();
  }

  void set_labels(const StageSpec& stage, const ColumnLabels* labels) {
    builder().labels = labels;
    if (stage.link != StageSpec::Link::kNone) pipelines_[job_.other_pipeline(stage)].rows.labels = labels;
  }

  void describe_changes(Edge* output) {
    const StageSpec& stage = node().stage;
    const Edge &first = plan_.input_of(node()), &last = plan_.input_of(node(), node().inputs.size() - 1);
    if (stage.has_second_input()) pipeline().is_live |= pipelines_[job_.other_pipeline(stage)].is_live;
    output->has_weights = builder().weight().has_value();
    if (output->has_weights) output->deleted_at = first.deleted_at.empty() ? last.deleted_at : first.deleted_at;
    if (output->deleted_at.empty() && planned_.has_deletions)
      output->deleted_at = stage.is_join() && !stage.origin ? stage.argv[0] : stage.text;
    if (output->has_weights && stage.is_join()) follow_join_key(first, last, planned_.second_keys, output);
  }

  // Programs and the verbs that cannot delete rows take each change as a new row, as they always have.
  Status end_weights_before(const StageSpec& stage, const VerbDescriptor* verb) {
    using enum VerbType;
    if (!builder().weight()) return Ok();
    const Edge& input = plan_.input_of(node());
    const VerbType type = verb != nullptr ? verb->type : kSplit;
    const bool takes_first_rows = (type == kDistinct || type == kDedup || type == kLimit) && !has_pending_time();
    const bool is_ordered = aggregates_updates(stage, job_.rules()) && !has_pending_time();
    const bool prefers_updates =
        (is_ordered || (takes_first_rows && !node().wants_weights)) && input.deleted_at.empty();
    if (type != kSplit && type != kExpiry && type != kSort && type != kPivot && !prefers_updates) return Ok();
    return drop_weights(input, "`" + stage.text + "`",
                        type == kSort
                            ? "use `top N`, which keeps the first rows up to date"
                            : "write the rows to a stream with changes=weights, and read that in a second job",
                        &builder());
  }

  VerbPtr reader(size_t input) const {
    if (!job_.source_of(input).table) return nullptr;
    return table_reader(
        input_job(job_, input), parsed_next_[input].value_or(false),
        skips_files(job_.source_of(input)) ? file_filter_of(job_, input, *job_.source_of(input).table) : "");
  }

  void note_output() {
    if (job_.describes_outputs) noted_rows_.push_back(builder());
  }

  RowBuilder plain_rows() const {
    RowBuilder rows(source().settings.contains("multiline"));
    rows.guesses_columns = needs_rows(job_);
    rows.rules = &job_.rules();
    rows.year_hint = builder().year_hint;
    return rows;
  }

  void begin(uint32_t number) {
    pipeline_ = pipelines_[number].input = number;
    builder() = plain_rows();
    builder().year_hint = year_hint_of(source().dates);
    const std::optional<SourceTable>& found = source().table;
    if (source().format == TableFormat::kNone) return;
    if (!found) return read_unknown();
    const SourceTable& table = *found;
    RS_CHECK(table.format == source().format, "the table is this source's");
    builder().notes = table.notes;
    builder().numeric_dates = table.numeric_dates;
    pipeline().ragged = table.ragged;
    if (table.format == TableFormat::kJson)
      return builder().read_source(
          {}, {},
          {table.names, table.has_all_names, job_.rules().keeps_declared_types ? declared_row(table.schema) : nullptr});
    RS_CHECK(table.decimals.size() == table.names.size(), "each column has its decimal mark");
    std::vector<RowColumn> columns;
    for (size_t i = 0; i < table.names.size(); ++i)
      columns.push_back({.name = table.names[i], .mark = table.decimals[i]});
    const uint32_t width = table.ragged ? 0 : static_cast<uint32_t>(columns.size());
    builder().read_source({.kind = rows::InputFormat::Kind::kCsv, .dialect = table.dialect, .width = width},
                          std::move(columns), {});
    builder().facts.aggregated = builder().facts.ranked = job_.reads_results;
  }

  // Any name is accepted from here on. Such a plan only serves to check the rest of the job.
  void read_unknown() {
    unknown_ = true;
    forget_pending_time();
    const bool has_weights = builder().weight().has_value();
    builder().take_program({});  // This completes an earlier join.
    builder().read_source({}, {}, {});
    if (has_weights) builder().set_weight(rows::kLineSlot);
  }

  void forget_pending_time() {
    builder().take_window();
    builder().take_expiry();
  }
  bool has_keys() const { return !builder().keys().empty() || !pipeline().batch_keys.empty(); }
  bool has_pending_time() const { return builder().window() || builder().expiry_micros(); }
  Status check_time_taken(const StageSpec* stage) const {
    return check_time_is_taken(job_, builder(), pipeline().time_setter, stage);
  }

  // Adds a verb after the stages so far, and before the current one.
  void emit(VerbPtr verb) {
    (pipeline_ == job_.pipeline_of(node().stage) ? node().before : node().before_second).push_back(std::move(verb));
  }

  // Ends the program. Nothing runs if its lines are its input and no stage has asked for anything.
  void flush(rows::Slot line, std::optional<rows::Slot> key = {}) {
    const bool needed = builder().has_work() || line != rows::kLineSlot || key;
    rows::Program program = builder().take_program(std::vector{line, key.value_or(line)});
    note_first_reader(needed && builder().parsed_input());
    if (needed) emit(run_rows_verb({std::move(program), line, key}));
  }
  void note_first_reader(bool parses) { note_first_reader(&pipeline(), parses); }
  void note_first_reader(Pipeline* of, bool parses) {
    std::optional<bool>& in_all = parsed_next_[of->input];
    if (!std::exchange(of->has_reader, true)) in_all = in_all.value_or(true) && parses;
  }

  bool begins_task(const StageSpec& stage) const {
    return options_.no_chain || (stage.parallel > 0 && !stage.by_default) || stage.parallel_most > 0;
  }

  // A `by` on plain lines sets the key of a batch, which only line verbs and `where` pass on. It becomes a column
  // instead if its key goes to a verb on rows, or if the columns of the aggregate's result need names.
  bool key_reaches_rows() const { return plan_.on_any_path(plan_.stage(index_), needs_row_key); }
  static std::optional<bool> needs_row_key(const LogicalNode& later, size_t side, bool* aggregated) {
    return later.wants_weights ? true : needs_named_key(later, side, aggregated);
  }
  static std::optional<bool> needs_named_key(const LogicalNode& later, size_t, bool* aggregated) {
    if (later.is_sink()) return later.sink.is_table();
    const StageSpec& stage = later.stage;
    const VerbDescriptor* verb = verb_of_stage(stage);
    if (verb == nullptr && (stage.framed || program_traits(stage.argv[0]).columns == ColumnRule::kLoses))
      return takes_rows(stage);
    if (verb == nullptr) return std::nullopt;
    if (is_new_on_lines(stage) ? *aggregated || verb->type != VerbType::kFilter
                               : verb->type == VerbType::kTop && !*aggregated)
      return true;
    if (verb->traits.keys == KeyEffect::kSplits) return false;
    *aggregated |= verb->traits.stateful;
    return std::nullopt;
  }

  // The results of an aggregate on plain lines are rows if any branch needs that. For the other branches they become
  // plain lines again, so that a branch never changes what the stages of another one mean. The same holds for
  // results that are rows only for the sake of their weights, so that a live job means what the finite one does.
  void restore_plain_lines(const StageSpec& stage) {
    const bool is_keyed = has_keys() || has_pending_time();
    if (builder().is_plain() && !is_keyed) pipeline().has_only_line_verbs = !source().settings.contains("multiline");
    if (stage.is_tee()) return;
    const bool has_weights = builder().weight().has_value();
    const bool is_result = builder().facts.aggregated || (has_weights && !builder().is_plain());
    if (takes_rows(stage) || (is_new_on_lines(stage) && (is_result || stage.type() != VerbType::kFilter)))
      pipeline().has_only_line_verbs = false;
    if (!pipeline().has_only_line_verbs || !is_result || is_keyed || (job_.branches.empty() && !has_weights)) return;
    // With weights, `top` ranks by the column of the last aggregate.
    const auto step = [has_weights](const LogicalNode& later, size_t side, bool* has_aggregate) -> std::optional<bool> {
      const std::optional<VerbType> type = later.is_sink() ? std::nullopt : later.stage.type();
      if (has_weights && type == VerbType::kTop && !*has_aggregate) return true;
      *has_aggregate |= type == VerbType::kAggregate;
      bool aggregated = true;
      return needs_named_key(later, side, &aggregated);
    };
    bool has_aggregate = false;
    const std::optional<bool> own = step(node(), 0, &has_aggregate);
    const auto next = [&](const LogicalNode& later, size_t side, bool* flag) {
      return step(later, side, &(*flag |= has_aggregate));
    };
    if (own ? *own : plan_.on_any_path(node(), next)) return;
    rows::Slot line = builder().line();
    if (has_weights)
      line = builder().write(rows::Write::Kind::kTyped,
                             std::vector<RowColumn>{{.slot = line}, {.slot = builder().weight().value()}});
    flush(line);
    read_plain_lines();
    if (!has_weights) return;
    builder().set_weight(rows::kLineSlot);
    builder().pack();
    builder().take_program({});
  }

  void read_plain_lines() {
    std::vector<std::string> notes = std::move(builder().notes);
    builder() = plain_rows();
    builder().notes = std::move(notes);
  }

  bool reaches_sink(const std::function<bool(const SinkSpec&)>& matches) const {
    return plan_.on_any_path(plan_.stage(index_), [&](const LogicalNode& later, size_t, bool*) {
      return later.is_sink() ? std::optional(matches(later.sink)) : std::nullopt;
    });
  }

  static bool takes_rows(const StageSpec& program) { return program.rows || !program.time.column.empty(); }

  // After `words` each line is its own key. An operator on rows needs that as a column, and so does `count` in windows
  // or before a sink that takes rows.
  bool words_reach_rows() const {
    const bool named =
        reaches_sink([](const SinkSpec& sink) { return sink.connector().takes_rows || sink.codec != nullptr; });
    const auto step = [named](const LogicalNode& later, size_t, bool* timed) -> std::optional<bool> {
      const StageSpec& stage = later.stage;
      if (later.is_sink() || stage.link == StageSpec::Link::kUnion) return false;
      const VerbDescriptor* verb = verb_of_stage(stage);
      if (verb == nullptr) return takes_rows(stage);
      if (verb->traits.keys != KeyEffect::kKeeps)
        return (named || *timed || later.wants_weights) && counts_lines(stage);
      *timed |= sets_time(stage);
      return std::nullopt;
    };
    return plan_.on_any_path(plan_.stage(index_), step);
  }

  bool works_on_rows(const StageSpec& stage, const VerbDescriptor& verb) const {
    if (is_new_stage(stage) || is_temporal_filter(stage)) return true;
    if (verb.use_of_rows(stage.argv) == RowUse::kNever) return false;
    if (builder().weight() || (plan_.stage(index_).wants_weights && verb.type != VerbType::kDistinct)) return true;
    if (job_.rules().compares_addresses && verb.type == VerbType::kFilter && tests_addresses(stage.argv)) return true;
    if (has_pending_time() || builder().inherited_window()) return true;
    if (verb.type == VerbType::kDistinct && stage.argv.size() == 1 && !has_keys()) return false;
    // The fields of a record end at its line breaks, which line verbs do not know.
    const bool names_field =
        verb.type == VerbType::kKey || verb.type == VerbType::kFilter || verb.names_key(stage.argv);
    if (names_field && source().settings.contains("multiline")) return true;
    return !builder().is_plain() || has_keys() || is_new_on_lines(stage) ||
           (verb.type == VerbType::kKey && key_reaches_rows());
  }

  // `count` takes each plain line as its key, and a table needs that key and the count as two columns. So does
  // every aggregate of plain lines that needs weights.
  bool counts_lines_for_table(const StageSpec& stage) {
    if (!builder().is_plain() || has_keys() || has_pending_time()) return false;
    const bool is_line_aggregate =
        stage.type() == VerbType::kAggregate && !is_new_stage(stage) && !is_new_on_lines(stage);
    if (is_line_aggregate && (builder().weight() || node().wants_weights)) return true;
    return counts_lines(stage) && reaches_sink([](const SinkSpec& sink) { return sink.connector().takes_rows; });
  }

  Status bind_tee(const StageSpec& tee) {
    if (!job_.ends_also(tee)) builder().prepare_fork();  // Otherwise only the branch continues.
    pipelines_[job_.other_pipeline(tee)] = pipeline();
    return fuse();
  }

  Status bind_union(const StageSpec& stage) {
    const std::array sides = {pipeline_, job_.other_pipeline(stage)};
    for (const size_t side : sides) {
      const Pipeline& input = pipelines_[side];
      RS_RETURN_IF_ERROR(check_time_is_taken(job_, input.rows, input.time_setter, &stage));
      if (!input.rows.keys().empty() || !input.batch_keys.empty())
        return make_error(ErrorId::kIgnoredStage, "the key of a `by` does not pass `union`",
                          {{"next", "move `by` after it"}});
    }
    Pipeline &first = pipelines_[sides[0]], &second = pipelines_[sides[1]];
    const auto has_records = [this](const Pipeline& of) {
      return job_.source_of(of.input).settings.contains("multiline");
    };
    if (first.rows.is_plain() && second.rows.is_plain() && has_records(first) != has_records(second))
      return make_error(ErrorId::kVerbUse,
                        "union: only one of its inputs has multiline=", {{"next", "give it to both"}});
    const bool has_weights = first.rows.weight() || second.rows.weight();
    for (RowBuilder* const rows : {&first.rows, &second.rows})
      if (has_weights && !rows->weight()) rows->set_weight(rows->compute(integer_constant(1)));
    const Status united = plan_union({&first.rows, &second.rows}, [&](size_t side, rows::Slot line) {
      pipeline_ = sides[side];
      flush(line);
    });
    pipeline_ = sides[0];
    first.ragged |= second.ragged;
    first.rows.year_hint.merge(second.rows.year_hint);
    if (united.ok()) return fuse();
    if (!unknown_) return united;
    second.rows.take_program({});  // This completes an earlier join.
    read_unknown();
    return fuse();
  }

  Status follow(const StageSpec& stage) {
    restore_plain_lines(stage);
    if (stage.is_tee()) return bind_tee(stage);
    if (stage.link == StageSpec::Link::kUnion) return bind_union(stage);
    const VerbDescriptor* verb = verb_of_stage(stage);
    RS_RETURN_IF_ERROR(end_weights_before(stage, verb));
    if (verb != nullptr && counts_lines_for_table(stage)) builder().set_keys(builder().columns());
    const bool on_rows = verb != nullptr && works_on_rows(stage, *verb);
    if (!on_rows || verb->type == VerbType::kSort || sets_time(stage)) RS_RETURN_IF_ERROR(check_time_taken(&stage));
    if (!on_rows && stage.type() == VerbType::kSort) RS_RETURN_IF_ERROR(check_sort_options(stage.argv, &builder()));
    if (verb == nullptr) return program(stage);
    if (!verb->traits.stateful && (has_pending_time() || leads_to_timed_stage(plan_, node())))
      node().keeps_tasks = true;
    if (sets_time(stage)) pipeline().time_setter = &stage;
    if (!on_rows && builder().weight()) return weighted_line_verb(stage, *verb);
    if (!on_rows) {
      line_verb(stage, *verb);
      return Ok();
    }
    const Status status = row_verb(stage, *verb);
    if (status.ok() || error_id(status) == ErrorId::kExpression || error_id(status) == ErrorId::kIgnoredStage)
      return status;
    if (unknown_) {
      node().verb = identity_verb();
      forget_pending_time();
      return Ok();
    }
    if (error_id(status) != ErrorId::kNoColumn || stage.is_join() || pipeline().lost_at.empty() ||
        !builder().is_plain())
      return status;
    return make_error(ErrorId::kNoColumn,
                      "`" + stage.text + "`: after `" + pipeline().lost_at + "` the columns have no names",
                      {{"next",
                        "name them again with `parse`, refer to a field of the line (csv:2, tsv:2, json:.user), or "
                        "move this stage before that one"}});
  }

  void restore_keys() {
    if (pipeline().batch_keys.empty()) return;
    emit(keys_into_lines_verb());
    builder().read_keyed_lines(std::exchange(pipeline().batch_keys, {}));
  }

  StageContext context_of(const StageSpec& stage, const VerbDescriptor& verb) {
    Pipeline* const right = stage.is_join() ? &pipelines_[job_.other_pipeline(stage)] : nullptr;
    return {.lacks_end = job_.unbounded() && !node().ends_early,
            .emits_changes = emits_changes(node()),
            .needs_weights = node().wants_weights,
            .marks_empty_groups = builder().weight() && verb.traits.stateful &&
                                  plan_.input_of(node()).deleted_at.empty() && reaches_replacing_rows(plan_, node()),
            .second_rows = right != nullptr ? &right->rows : nullptr,
            .second_emits_changes = right != nullptr && allows_weights() && right->is_live};
  }

  // In a finite job, now() is the first whole second after its first start, so no existing row is from the future.
  StatusOr<PlannedVerb> plan_filter_with_now(const StageSpec& stage) {
    if (emits_changes(node())) {
      node().keeps_tasks = false;
      RS_ASSIGN_OR_RETURN(filter, weighted::plan_temporal_filter(call_of(stage), &builder()));
      return PlannedVerb{.verb = filter, .has_deletions = true};
    }
    if (job_.unbounded())
      return make_error(ErrorId::kNeedsRetractions, "now() cannot filter a finite input of a live job",
                        {{"next", "move the condition after the join, or follow that input with tail:"}});
    RS_RETURN_IF_ERROR(weighted::plan_filter_at(job_.source.dates.first_start + 1, call_of(stage), &builder()));
    return PlannedVerb();
  }

  Status row_verb(const StageSpec& stage, const VerbDescriptor& verb) {
    if (verb.rule != nullptr && !(job_.rules().*verb.rule))
      return make_error(ErrorId::kVerbUse,
                        "a job under the rules of an older version lacks the verb `" + stage.argv[0] + "`",
                        {{"next", "start a new job, on a cluster after upgrading all nodes"}});
    if (builder().weight()) RS_RETURN_IF_ERROR(check_zones_are_constant(stage));
    restore_keys();
    if (is_lookup(stage) && !stage.table) {
      read_unknown();
      return fuse();
    }
    if (verb.type == VerbType::kSort) return sort(stage, verb);
    if (!verb.traits.stateful && begins_task(stage) && !node().keeps_tasks) {
      if (builder().has_work()) flush(builder().pack());
      note_first_reader(false);
    }
    const bool expires = builder().expiry_micros().has_value();
    VerbCall call = call_of(stage);
    call.context = context_of(stage, verb);
    RS_ASSIGN_OR_RETURN(planned, allows_weights() && is_temporal_filter(stage) ? plan_filter_with_now(stage)
                                                                               : verb.plan_rows(call, &builder()));
    planned_ = planned;
    if (builder().slots() > rows::kMaxSlots)
      return make_error(ErrorId::kVerbUse, absl::StrCat("the job uses more than ", rows::kMaxSlots, " columns"),
                        {{"next", "use fewer columns, or split the job in two"}});
    if (planned.verb == nullptr) return fuse();
    RS_CHECK(planned.verb->traits().stateful, "a stateless stage is part of a program");
    note_first_reader(builder().parsed_input());
    RS_RETURN_IF_ERROR(check_time_taken(&stage));
    // Like a join, a live window function takes no updates, and must recall after a restart that its input has ended.
    const bool has_weights = builder().weight().has_value();
    if (planned.time || (!has_weights && (stage.is_join() || (verb.type == VerbType::kOver && call.context.lacks_end))))
      node().timed = {{planned.time}, expires || planned.verb->traits().awaits_table};
    if (!planned.verb->traits().passes_rows && !has_weights) builder().forget_time_marks();
    node().verb = planned.verb;
    const bool has_views = planned.converter && job_.any_sink([](const SinkSpec& sink) { return sink.is_view(); });
    node().converter = has_views ? weighted::keeping_closed_windows(planned.converter) : planned.converter;
    return stage.is_join() ? end_joined_input(stage) : Ok();
  }

  Status end_joined_input(const StageSpec& join) {
    Pipeline& right = pipelines_[job_.other_pipeline(join)];
    note_first_reader(&right, right.rows.parsed_input());
    if (node().timed) node().timed->uses.push_back(planned_.second_time);
    // The date of a table that only adds columns to a log says nothing about the log's year.
    const bool adds_table =
        source().format == TableFormat::kNone && job_.source_of(right.input).format != TableFormat::kNone;
    if (!adds_table) builder().year_hint.merge(right.rows.year_hint);
    return check_time_is_taken(job_, right.rows, right.time_setter, &join);
  }

  Status fuse() {
    node().verb = identity_verb();
    node().fused = true;
    return Ok();
  }

  Status sort(const StageSpec& stage, const VerbDescriptor& verb) {
    builder().forget_time_marks();
    RS_ASSIGN_OR_RETURN(prefixer, verb.plan_rows(call_of(stage), &builder()));
    note_first_reader(builder().parsed_input());
    emit(prefixer.verb);
    node().stand_in = sort_by_keys();
    node().after = remove_sort_keys();
    return Ok();
  }

  void line_verb(const StageSpec& stage, const VerbDescriptor& verb) {
    const bool keeps_keys = verb.traits.keys == KeyEffect::kKeeps;
    if (!keeps_keys) pipeline().batch_keys.clear();
    const RowBuilder before = builder();
    if (keeps_keys && !builder().keys().empty()) {
      if (builder().is_input() && verb.traits.keeps_lines) return postpone();
      pipeline().batch_keys = builder().take_keys();
      const rows::Slot key = builder().write(rows::Write::Kind::kTyped, pipeline().batch_keys);
      flush(builder().line(), key);
    } else {
      flush(builder().line());
    }
    read_output(stage, verb.type == VerbType::kDistinct ? ColumnRule::kKeeps : verb.columns);
    if (verb.traits.keeps_lines && !verb.traits.stateful) restore_time_marks(before);
    if (verb.traits.keys == KeyEffect::kSplits && words_reach_rows()) builder().set_keys(builder().columns());
  }

  // The weight travels beside the line, as the last of its keys.
  Status weighted_line_verb(const StageSpec& stage, const VerbDescriptor& verb) {
    const StatusOr<ParsedVerb> parsed = parse_verb(stage.argv);
    if (verb.traits.keys != KeyEffect::kKeeps || verb.traits.stateful ||
        (parsed.ok() && std::holds_alternative<StandIn>(*parsed))) {
      RS_RETURN_IF_ERROR(
          drop_weights(plan_.input_of(node()), "`" + stage.text + "`", "use `where`, `set` or `stats`", &builder()));
      line_verb(stage, verb);
      return Ok();
    }
    std::vector<RowColumn> keys = builder().take_keys();
    keys.push_back({.slot = builder().weight().value()});
    const rows::Slot key = builder().write(rows::Write::Kind::kTyped, keys);
    builder().set_weight(std::nullopt);
    flush(builder().line(), key);
    read_output(stage, verb.columns);
    node().weight_restorer = keys_into_lines_verb();
    builder().read_keyed_lines(std::move(keys));
    keys = builder().take_keys();
    builder().set_weight(keys.back().slot);
    keys.pop_back();
    builder().set_keys(std::move(keys));
    return Ok();
  }

  // A filter of lines leaves the values of the columns as they were.
  void restore_time_marks(const RowBuilder& before) {
    if (builder().columns().size() != before.columns().size()) return;
    for (size_t i = 0; i < before.columns().size(); ++i)
      builder().copy_time_marks(before, before.columns()[i].slot, builder().columns()[i].slot);
  }

  // The next verb only selects among unchanged records, so the program can compute its keys after it.
  void postpone() {
    RowBuilder later = builder();
    later.forget_work();
    flush(rows::kLineSlot);
    builder() = std::move(later);
  }

  // Returns the line with the row's event time before it.
  StatusOr<rows::Slot> with_event_time(const StageSpec& stage, rows::Slot line) {
    RS_ASSIGN_OR_RETURN(options, stage.time.options());
    const std::string& name = stage.time.column;
    RS_ASSIGN_OR_RETURN(time, name.starts_with('(') ? compile_time({name}, &builder()) : builder().find(name));
    std::optional<TimeUse> use;
    const rows::EventTime step = use_event_time({.from = time.slot, .name = time.name}, options, &builder(), &use);
    node().timed = {{use}};
    return timed_line(step, line, &builder());
  }

  Status program(const StageSpec& stage) {
    restore_keys();
    std::optional<rows::Slot> key;
    if (const std::vector<RowColumn> keys = builder().take_keys(); !keys.empty())
      key = builder().write(rows::Write::Kind::kCsv, keys, builder().is_unquoted() ? kUnquotedTabs : kResultDialect);
    StatusOr<rows::Slot> line = stage.rows ? builder().json() : builder().line();
    if (!stage.time.column.empty() && !key)
      return make_error(ErrorId::kBadStage, "--event-time drives timers, and only an operator with keys has timers",
                        {{"next", "put `by COLUMN` before the operator"}});
    if (!stage.time.column.empty()) line = with_event_time(stage, *line);
    RS_RETURN_IF_ERROR(line.status());
    flush(*line, key);
    if (stage.rows) {
      builder().read_source({}, {}, {});
      return Ok();
    }
    if (!builder().is_plain() && (stage.text == "sed 1d" || stage.text == "tail -n +2"))
      builder().notes.push_back("the header has already been removed, so `" + stage.text + "` drops a row of data");
    read_output(stage, program_traits(stage.argv[0]).columns);
    return Ok();
  }

  void read_output(const StageSpec& stage, ColumnRule rule) {
    if (builder().is_plain() || rule != ColumnRule::kLoses) {
      builder().read_line_form();
    } else {
      pipeline().lost_at = stage.text;
      read_plain_lines();
    }
    if (rule != ColumnRule::kEdits || !builder().is_csv()) return;
    // An edit may change the width of rows, or what their points and commas mean.
    node().after = read_rows_verb({.names = builder().known_names(),
                                   .dialect = builder().dialect(),
                                   .ragged = pipeline().ragged,
                                   .only_checks = true});
    const auto has = [&](char c) { return stage.text.find(c) != std::string::npos; };
    if (has(',') && has('.')) builder().forget_decimal_marks();
  }

  const JobSpec& job_;
  const BindOptions options_;
  std::vector<Pipeline> pipelines_;
  size_t pipeline_ = 0;  // That of the current stage.
  // For each input: whether the first operator after the source parses each line, in every branch.
  std::vector<std::optional<bool>> parsed_next_;
  LogicalPlan& plan_;
  size_t index_ = 0;
  PlannedVerb planned_;   // Of the current stage.
  bool unknown_ = false;  // A table has not been looked at, so its columns are not known.

  std::vector<RowBuilder> noted_rows_;  // With JobSpec::describes_outputs: after the source, and after each stage.
};
}  // namespace

Status bind_rows(const JobSpec& job, const BindOptions& options, LogicalPlan* plan) {
  return RowBinder(job, options, plan).bind();
}
}  // namespace rs
