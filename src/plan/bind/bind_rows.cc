#include "plan/bind/bind_rows.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "operators/identity/identity.h"
#include "operators/join/timed_line.h"
#include "operators/program_traits.h"
#include "operators/registry.h"
#include "operators/sort/sort.h"
#include "operators/table/event_time.h"
#include "operators/table/row_builder.h"
#include "operators/table/run_rows.h"
#include "plan/bind/inputs.h"
#include "plan/bind/lookup_tables.h"
#include "plan/bind/partitioned_output.h"
#include "plan/bind/pending_time.h"
#include "plan/bind/sink_table.h"
#include "plan/bind/unique_key.h"
#include "plan/syntax/spelling.h"
#include "plan/table/columns.h"
#include "plan/table/ends.h"
#include "plan/table/parquet_ends.h"

namespace rs {
namespace {
// Sets the columns, the group key and the event times of an edge.
void describe_rows(const RowBuilder& rows, const std::vector<RowColumn>& batch_keys, Edge* edge) {
  edge->form = rows.is_plain() ? Edge::Form::kLines : rows.is_open() ? Edge::Form::kRecords : Edge::Form::kColumns;
  for (const RowColumn& key : rows.keys().empty() ? batch_keys : rows.keys()) edge->group_key.push_back(key.name);
  if (rows.window() && rows.window()->time) edge->event_times.push_back(rows.window()->time_text);
  if (rows.is_plain()) return;
  for (const RowColumn& column : rows.columns()) {
    edge->columns.push_back({column.name, column.type});
    if (!rows.window() && rows.lag_of(column.slot)) edge->event_times.push_back(column.name);
  }
}

class RowBinder {
 public:
  RowBinder(const JobSpec& job, bool no_chain, LogicalPlan* plan)
      : job_(job), no_chain_(no_chain), inputs_(job.inputs()), plan_(*plan), layout_(plan->sink().layout) {}

  Status bind() {
    for (size_t input = 0; input < inputs_.size(); ++input) {
      begin(input);
      describe_rows(builder(), {}, &plan_.nodes[input].output);
    }
    input_ = 0;
    note_output();
    for (index_ = 0; index_ < job_.stages.size(); ++index_) RS_RETURN_IF_ERROR(bind_stage(job_.stages[index_]));
    input_ = 0;
    RS_RETURN_IF_ERROR(check_time_taken(nullptr));
    RS_RETURN_IF_ERROR(finish());
    if (job_.describes_outputs) plan_.outputs = describe_outputs(plan_, noted_rows_);
    for (size_t input = 0; input < inputs_.size(); ++input) plan_.nodes[input].verb = reader(input);
    for (Input& input : inputs_) {
      for (std::string& note : input.rows.notes)
        if (!unknown_ && (&input == inputs_.data() || std::ranges::count(plan_.notes, note) == 0))
          plan_.notes.push_back(std::move(note));
    }
    return Ok();
  }

 private:
  // The pipeline of one source, up to the join that takes it or up to the sink.
  struct Input {
    RowBuilder rows;
    std::vector<RowColumn> batch_keys;  // The keys of a `by`, while they travel beside the lines as keys of batches.
    std::optional<bool> parsed_next;    // Whether the first operator after the source parses each line.
    bool ragged = false;
    std::string lost_at;                     // The last stage that turned rows into plain lines.
    const StageSpec* time_setter = nullptr;  // The last `window` or `expire`.
  };
  LogicalNode& node() { return plan_.stage(index_); }  // That of the current stage, or the sink.
  Input& input() { return inputs_[input_]; }
  RowBuilder& builder() { return inputs_[input_].rows; }
  const RowBuilder& builder() const { return inputs_[input_].rows; }
  const SourceSpec& source() const { return job_.source_of(input_); }
  bool sink_takes_rows() const { return job_.sink.connector().takes_rows; }
  // A sink with the setting key= is told the key of its JSON rows, as the default.
  bool sink_has_key() const {
    return job_.sink.json && std::ranges::count(job_.sink.connector().settings, "key", &Setting::name) > 0;
  }

  Status bind_stage(const StageSpec& stage) {
    input_ = stage.input;
    const Edge& from = plan_.input_of(node());
    Edge output{.unique_key = from.unique_key, .key_recurs = from.key_recurs, .key_lost_at = from.key_lost_at};
    std::optional<RowBuilder> before;
    if (key_depends_on_input(stage, from)) before = builder();
    if (const Status status = follow(stage); !status.ok()) return at_stage(job_, stage, status);
    follow_unique_key(stage, before, builder(), &output);
    describe_rows(builder(), input().batch_keys, &output);
    node().output = std::move(output);
    note_output();
    return Ok();
  }

  VerbPtr reader(size_t input) const {
    if (!job_.source_of(input).table) return nullptr;
    return table_reader(input_job(job_, input), inputs_[input].parsed_next.value_or(false));
  }

  void note_output() {
    if (job_.describes_outputs) noted_rows_.push_back(builder());
  }

  RowBuilder plain_rows() const {
    RowBuilder rows(source().settings.contains("multiline"));
    rows.guesses_columns = needs_rows(job_);
    return rows;
  }

  void begin(size_t number) {
    input_ = number;
    builder() = plain_rows();
    const std::optional<SourceTable>& found = source().table;
    if (source().format == TableFormat::kNone) return;
    if (!found) return read_unknown();
    const SourceTable& table = *found;
    RS_CHECK(table.format == source().format, "the table is this source's");
    builder().notes = table.notes;
    input().ragged = table.ragged;
    if (table.format == TableFormat::kJson) return builder().read_source({}, {}, {table.names, table.has_all_names});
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
    builder().take_program({});  // This completes an earlier join.
    builder().read_source({}, {}, {});
  }

  void forget_pending_time() {
    builder().take_window();
    builder().take_expiry();
  }
  bool has_pending_time() const { return builder().window() || builder().expiry_micros(); }
  Status check_time_taken(const StageSpec* stage) const {
    return check_time_is_taken(job_, builder(), inputs_[input_].time_setter, stage);
  }

  // Adds a verb after the stages so far, and before the current one.
  void emit(VerbPtr verb) { node().before.push_back(std::move(verb)); }

  // Ends the program. Nothing runs if its lines are its input and no stage has asked for anything.
  void flush(rows::Slot line, std::optional<rows::Slot> key = {}) {
    const bool needed = builder().has_work() || line != rows::kLineSlot || key;
    rows::Program program = builder().take_program(std::vector{line, key.value_or(line)});
    note_first_reader(needed && builder().parsed_input());
    if (needed) emit(run_rows_verb({std::move(program), line, key}));
  }
  void note_first_reader(bool parses) {
    if (!input().parsed_next) input().parsed_next = parses;
  }

  bool begins_task(const StageSpec& stage) const {
    return no_chain_ || (stage.parallel > 0 && !stage.by_default) || stage.parallel_most > 0;
  }

  // A `by` on plain lines sets the key of a batch, which only line verbs and `where` pass on. It becomes a column
  // instead if its key goes to a verb on rows, or if the columns of the aggregate's result need names.
  bool key_reaches_rows() const {
    bool aggregated = false;
    for (const LogicalNode* later : plan_.later_stages(plan_.stage(index_))) {
      const StageSpec& stage = later->stage;
      const VerbDescriptor* verb = verb_of_stage(stage);
      if (verb == nullptr && (stage.framed || program_traits(stage.argv[0]).columns == ColumnRule::kLoses))
        return takes_rows(stage);
      if (verb == nullptr) continue;
      if (is_new_on_lines(stage) ? aggregated || verb->type != VerbType::kFilter
                                 : verb->type == VerbType::kTop && !aggregated)
        return true;
      if (verb->traits.keys == KeyEffect::kSplits) return false;
      aggregated |= verb->traits.stateful;
    }
    return job_.sink.is_table();
  }

  static bool takes_rows(const StageSpec& program) { return program.rows || !program.time.column.empty(); }

  // After `words` each line is its own key. An operator on rows needs that as a column, and so does `count` in windows
  // or before a sink that takes rows.
  bool words_reach_rows() const {
    bool named = sink_takes_rows() || job_.sink.parquet;
    for (const LogicalNode* later : plan_.later_stages(plan_.stage(index_))) {
      const StageSpec& stage = later->stage;
      const VerbDescriptor* verb = verb_of_stage(stage);
      if (verb == nullptr) return takes_rows(stage);
      if (verb->traits.keys != KeyEffect::kKeeps) return named && counts_lines(stage);
      named |= sets_time(stage);
    }
    return false;
  }

  bool works_on_rows(const StageSpec& stage, const VerbDescriptor& verb) const {
    if (is_new_stage(stage)) return true;
    if (verb.use_of_rows(stage.argv) == RowUse::kNever) return false;
    if (has_pending_time() || builder().inherited_window()) return true;
    const bool has_keys = !builder().keys().empty() || !inputs_[input_].batch_keys.empty();
    if (verb.type == VerbType::kDistinct && stage.argv.size() == 1 && !has_keys) return false;
    // The fields of a record end at its line breaks, which line verbs do not know.
    const bool names_field =
        verb.type == VerbType::kKey || verb.type == VerbType::kFilter || verb.names_key(stage.argv);
    if (names_field && source().settings.contains("multiline")) return true;
    return !builder().is_plain() || has_keys || is_new_on_lines(stage) ||
           (verb.type == VerbType::kKey && key_reaches_rows());
  }

  // `count` takes each plain line as its key, and a table needs that key and the count as two columns.
  bool counts_lines_for_table(const StageSpec& stage) {
    const bool has_keys = !builder().keys().empty() || !input().batch_keys.empty();
    return sink_takes_rows() && counts_lines(stage) && builder().is_plain() && !has_keys && !has_pending_time();
  }

  Status follow(const StageSpec& stage) {
    const VerbDescriptor* verb = verb_of_stage(stage);
    if (verb != nullptr && counts_lines_for_table(stage)) builder().set_keys(builder().columns());
    const bool on_rows = verb != nullptr && works_on_rows(stage, *verb);
    if (!on_rows || verb->type == VerbType::kSort || sets_time(stage)) RS_RETURN_IF_ERROR(check_time_taken(&stage));
    if (verb == nullptr) return program(stage);
    if (!verb->traits.stateful && (has_pending_time() || leads_to_timed_stage(job_, index_))) node().keeps_tasks = true;
    if (sets_time(stage)) input().time_setter = &stage;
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
    if (error_id(status) != ErrorId::kNoColumn || stage.is_join() || input().lost_at.empty() || !builder().is_plain())
      return status;
    return make_error(ErrorId::kNoColumn,
                      "`" + stage.text + "`: after `" + input().lost_at + "` the columns have no names",
                      {{"next",
                        "name them again with `parse`, refer to a field of the line (csv:2, tsv:2, json:.user), or "
                        "move this stage before that one"}});
  }

  void restore_keys() {
    if (input().batch_keys.empty()) return;
    emit(keys_into_lines_verb());
    builder().read_keyed_lines(std::exchange(input().batch_keys, {}));
  }

  Status row_verb(const StageSpec& stage, const VerbDescriptor& verb) {
    restore_keys();
    if (is_lookup(stage) && !stage.table) {
      read_unknown();
      return fuse();
    }
    if (verb.type == VerbType::kSort) return sort(stage);
    if (!verb.traits.stateful && begins_task(stage) && !node().keeps_tasks) {
      if (builder().has_work()) flush(builder().pack());
      note_first_reader(false);
    }
    const bool expires = builder().expiry_micros().has_value();
    RS_ASSIGN_OR_RETURN(planned, stage.is_join()
                                     ? plan_join(call_of(stage), stage.second, &builder(), &inputs_[stage.joins].rows)
                                     : verb.plan_rows(call_of(stage), &builder()));
    if (builder().slots() > rows::kMaxSlots)
      return make_error(ErrorId::kVerbUse, absl::StrCat("the job uses more than ", rows::kMaxSlots, " columns"),
                        {{"next", "use fewer columns, or split the job in two"}});
    if (planned == nullptr) return fuse();
    RS_CHECK(planned->traits().stateful, "a stateless stage is part of a program");
    note_first_reader(builder().parsed_input());
    RS_RETURN_IF_ERROR(check_time_taken(&stage));
    if (builder().time_use || stage.is_join()) node().timed = {{std::exchange(builder().time_use, {})}, expires};
    if (!planned->traits().passes_rows) builder().forget_time_marks();
    node().verb = std::move(planned);
    return stage.is_join() ? end_joined_input(stage) : Ok();
  }

  Status end_joined_input(const StageSpec& join) {
    Input& right = inputs_[join.joins];
    if (!right.parsed_next) right.parsed_next = right.rows.parsed_input();
    node().timed->uses.push_back(right.rows.time_use);
    return check_time_is_taken(job_, right.rows, right.time_setter, &join);
  }

  Status fuse() {
    node().verb = identity_verb();
    node().fused = true;
    return Ok();
  }

  Status sort(const StageSpec& stage) {
    builder().forget_time_marks();
    RS_ASSIGN_OR_RETURN(line, plan_sort_keys(call_of(stage), &builder()));
    flush(line);
    node().stand_in = sort_by_keys();
    node().after = remove_sort_keys();
    return Ok();
  }

  void line_verb(const StageSpec& stage, const VerbDescriptor& verb) {
    const bool keeps_keys = verb.traits.keys == KeyEffect::kKeeps;
    if (!keeps_keys) input().batch_keys.clear();
    const RowBuilder before = builder();
    if (keeps_keys && !builder().keys().empty()) {
      if (builder().is_input() && verb.traits.keeps_lines) return postpone();
      input().batch_keys = builder().take_keys();
      const rows::Slot key = builder().write(rows::Write::Kind::kTyped, input().batch_keys);
      flush(builder().line(), key);
    } else {
      flush(builder().line());
    }
    read_output(stage, verb.type == VerbType::kDistinct ? ColumnRule::kKeeps : verb.columns);
    if (verb.traits.keeps_lines && !verb.traits.stateful) restore_time_marks(before);
    if (verb.traits.keys == KeyEffect::kSplits && words_reach_rows()) builder().set_keys(builder().columns());
  }

  // A filter of lines leaves the values of the columns as they were.
  void restore_time_marks(const RowBuilder& before) {
    if (builder().columns().size() != before.columns().size()) return;
    for (size_t i = 0; i < before.columns().size(); ++i) {
      const rows::Slot old_slot = before.columns()[i].slot, slot = builder().columns()[i].slot;
      if (const std::optional<int64_t> lag = before.lag_of(old_slot)) builder().set_lag(slot, *lag);
      if (before.is_window_bound(old_slot)) builder().set_window_bound(slot);
    }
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
    const rows::EventTime step = use_event_time({.from = time.slot, .name = time.name}, options, &builder());
    node().timed = {{std::exchange(builder().time_use, {})}};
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
      input().lost_at = stage.text;
      std::vector<std::string> notes = std::move(builder().notes);
      builder() = plain_rows();
      builder().notes = std::move(notes);
    }
    if (rule != ColumnRule::kEdits || !builder().is_csv()) return;
    // An edit may change the width of rows, or what their points and commas mean.
    node().after = read_rows_verb({.names = builder().known_names(),
                                   .dialect = builder().dialect(),
                                   .ragged = input().ragged,
                                   .only_checks = true});
    const auto has = [&](char c) { return stage.text.find(c) != std::string::npos; };
    if (has(',') && has('.')) builder().forget_decimal_marks();
  }

  // Ends the last program. The line of a partitioned sink begins with its partition.
  void flush_result(rows::Slot line) { flush(partition_ ? with_partition(*partition_, line, &builder()) : line); }

  Status finish() {
    if (!job_.sink.partitions.empty() && !unknown_) {
      RS_ASSIGN_OR_RETURN(partition, plan_partition(job_, &builder()));
      partition_ = std::move(partition);
      layout_.partitioning = partitioning_of(job_, "");
    }
    if (job_.sink.json) return finish_json();
    if (job_.sink.csv && !unknown_) return finish_csv();
    if (const auto options = parse_table_options(job_.sink.options, true); job_.sink.csv && options.ok())
      layout_.separator = options->separator.value_or(',');
    if (builder().is_csv() && builder().dialect().separator == '\t') {
      const LogicalNode& last = plan_.nodes[node().inputs[0]];
      const bool ends_with_aggregate = last.verb != nullptr && last.stage.type() == VerbType::kAggregate;
      layout_.result = {.columns = builder().known_names(),
                        .keys = ends_with_aggregate ? builder().facts.keys : 0,
                        .quoted = builder().dialect().quote != '\0'};
    }
    flush_result(builder().line());
    return Ok();
  }

  Status finish_json() {
    std::set<std::string_view> names;
    for (const RowColumn& column : builder().columns())
      if (!names.insert(column.name).second)
        return make_error(ErrorId::kBadSink,
                          absl::StrCat(sink_takes_rows() ? "a table needs distinct names" : "json: needs distinct keys",
                                       ", but two columns are named `", column.name, "`"),
                          {{"next", "rename or drop one of them with `select`, which also takes their numbers"}});
    StatusOr<std::vector<std::string>> key = std::vector<std::string>();
    if (sink_takes_rows() && !unknown_) {
      restore_keys();
      key = key_for_sink(plan_.input_of(node()), job_.sink, &builder());
    } else if (sink_has_key() && !unknown_) {
      RowBuilder copy = builder();  // The rows stay as they are, and may have no key.
      key = key_for_sink(plan_.input_of(node()), {}, &copy).value_or(*key);
    }
    RS_RETURN_IF_ERROR(key.status());
    if (sink_takes_rows() && !job_.former_ends) spell_non_finite_keys(*key, &builder());
    if (sink_has_key()) layout_.table_shape = encode_table_shape(table_shape_of(builder(), *std::move(key)));
    if (job_.sink.parquet) {
      RS_ASSIGN_OR_RETURN(options, plan_parquet_sink(job_, builder()));
      layout_.parquet = std::move(options);
    }
    flush_result(builder().json());
    if (const auto types = job_.sink.options.find("types"); types != job_.sink.options.end() && !job_.former_ends)
      node().verb = check_parquet_types_verb({types->second, partition_.has_value()});
    return Ok();
  }

  Status finish_csv() {
    RS_RETURN_IF_ERROR(select_parquet_columns(job_, &builder()));
    if (builder().is_open())
      return make_error(ErrorId::kBadSink, "csv: writes columns, but JSON records have no fixed columns",
                        {{"columns", names_text(builder().known_names())},
                         {"next", "select the columns: ... | select A,B > csv:FILE"}});
    if (builder().is_plain())
      return make_error(ErrorId::kBadSink,
                        "csv: writes a header, but " +
                            (input().lost_at.empty() ? "plain lines have no columns"
                                                     : "after `" + input().lost_at + "` the columns have no names"),
                        {{"next", "use > file:PATH to write the lines unchanged, or name columns with `parse`"}});
    RS_ASSIGN_OR_RETURN(options, parse_table_options(job_.sink.options, true));
    // Rows of CSV keep their separator, as their cells keep their decimal marks. Computed numbers have a point.
    const bool keeps_separator = job_.source.format == TableFormat::kCsv && !builder().facts.aggregated;
    const char separator = options.separator.value_or(keeps_separator ? builder().dialect().separator : ',');
    layout_.separator = separator;
    const bool is_record = builder().is_csv() && builder().is_input() && !partition_;
    const CsvDialect dialect = is_record ? builder().dialect() : CsvDialect{.separator = separator};
    layout_.columns = builder().known_names();
    const WriteRows writer{dialect, separator, options.guards_formulas};
    layout_.header = csv_header_of(job_, writer, layout_.columns);
    std::vector<RowColumn> columns = builder().columns();
    if (partition_) {
      columns.insert(columns.begin(), *partition_);
      layout_.partitioning = partitioning_of(job_, std::exchange(layout_.header, {}));
    }
    flush(is_record ? rows::kLineSlot : builder().write(rows::Write::Kind::kCsv, columns, dialect));
    node().verb = csv_writer(job_, writer, layout_.columns);
    return Ok();
  }

  const JobSpec& job_;
  const bool no_chain_;
  std::vector<Input> inputs_;
  size_t input_ = 0;  // That of the current stage.
  LogicalPlan& plan_;
  SinkLayout& layout_;
  size_t index_ = 0;
  bool unknown_ = false;                // A table has not been looked at, so its columns are not known.
  std::optional<RowColumn> partition_;  // Of a partitioned sink.
  std::vector<RowBuilder> noted_rows_;  // With JobSpec::describes_outputs: after the source, and after each stage.
};
}  // namespace

Status bind_rows(const JobSpec& job, bool no_chain, LogicalPlan* plan) { return RowBinder(job, no_chain, plan).bind(); }
}  // namespace rs
