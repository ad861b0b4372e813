#include "plan/rows/lower.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "operators/identity/identity.h"
#include "operators/sort/sort.h"
#include "operators/table/row_builder.h"
#include "operators/table/run_rows.h"
#include "plan/lookup_tables.h"
#include "plan/rows/spelling.h"
#include "plan/table/ends.h"

namespace rs {
namespace {
class RowLowering {
 public:
  RowLowering(const JobSpec& job, bool no_chain) : job_(job), no_chain_(no_chain), rows_(plain_rows()) {}

  StatusOr<TableStages> lower() && {
    if (job_.source.format != TableFormat::kNone) begin();
    for (index_ = 0; index_ < job_.stages.size(); ++index_) {
      const StageSpec& stage = job_.stages[index_];
      stages_.verbs.emplace_back();
      if (const Status status = follow(stage); !status.ok()) return at_stage(job_, stage, status);
    }
    RS_RETURN_IF_ERROR(finish());
    if (job_.source.table) stages_.read = table_reader(job_, parsed_next_.value_or(false));
    if (!unknown_) stages_.notes = std::move(rows_.notes);
    return std::move(stages_);
  }

 private:
  RowBuilder plain_rows() const {
    RowBuilder rows(job_.source.settings.contains("multiline"));
    rows.guesses_columns = needs_rows(job_);
    return rows;
  }

  void begin() {
    if (!job_.source.table) return read_unknown();
    const SourceTable& table = *job_.source.table;
    rows_.notes = table.notes;
    ragged_ = table.ragged;
    if (table.format == TableFormat::kJson) return rows_.read_source({}, {}, {table.names, table.has_all_names});
    RS_CHECK(table.decimals.size() == table.names.size(), "each column has its decimal mark");
    std::vector<RowColumn> columns;
    for (size_t i = 0; i < table.names.size(); ++i)
      columns.push_back({.name = table.names[i], .mark = table.decimals[i]});
    const uint32_t width = table.ragged ? 0 : static_cast<uint32_t>(columns.size());
    rows_.read_source({.kind = rows::InputFormat::Kind::kCsv, .dialect = table.dialect, .width = width},
                      std::move(columns), {});
    rows_.facts.aggregated = rows_.facts.ranked = job_.reads_results;
  }

  // Any name is accepted from here on. Such a plan only serves to check the rest of the job.
  void read_unknown() {
    unknown_ = true;
    rows_.read_source({}, {}, {});
  }

  // Adds a verb after the stages so far, and before the current one.
  void emit(VerbPtr verb) { stages_.before[index_].push_back(std::move(verb)); }

  // Ends the program. Nothing runs if its lines are its input and no stage has asked for anything.
  void flush(rows::Slot line, std::optional<rows::Slot> key = {}) {
    const bool needed = rows_.has_work() || line != rows::kLineSlot || key;
    rows::Program program = rows_.take_program(std::vector{line, key.value_or(line)});
    note_first_reader(needed && rows_.parsed_input());
    if (needed) emit(run_rows_verb({std::move(program), line, key}));
  }
  void note_first_reader(bool parses) {
    if (!parsed_next_) parsed_next_ = parses;
  }

  bool begins_task(const StageSpec& stage) const {
    return no_chain_ || (stage.parallel > 0 && !stage.by_default) || stage.parallel_most > 0;
  }

  // A `by` on plain lines sets the key of a batch, which only line verbs and `where` pass on. It becomes a column
  // instead if its key goes to a verb on rows, or if the columns of the aggregate's result need names.
  bool key_reaches_rows() const {
    bool aggregated = false;
    for (const StageSpec& stage : std::span(job_.stages).subspan(index_ + 1)) {
      const VerbDescriptor* verb = verb_of_stage(stage);
      if (verb == nullptr && (stage.framed || program_column_rule(stage.argv[0]) == ColumnRule::kLoses))
        return stage.rows;
      if (verb == nullptr) continue;
      if (is_new_on_lines(stage) ? aggregated || verb->name != "where" : verb->name == "top" && !aggregated)
        return true;
      if (verb->traits.keys == KeyEffect::kSplits) return false;
      aggregated |= verb->traits.stateful;
    }
    return job_.sink.is_table();
  }

  // After `words` each line is its own key, which an operator needs even though it gets the line as JSON.
  bool words_reach_row_operator() const {
    for (const StageSpec& stage : std::span(job_.stages).subspan(index_ + 1)) {
      const VerbDescriptor* verb = verb_of_stage(stage);
      if (verb == nullptr || verb->traits.keys != KeyEffect::kKeeps) return stage.rows;
    }
    return false;
  }

  bool works_on_rows(const StageSpec& stage, const VerbDescriptor& verb) const {
    if (is_new_stage(stage)) return true;
    if (verb.use_of_rows(stage.argv) == RowUse::kNever) return false;
    const bool has_keys = !rows_.keys().empty() || !batch_keys_.empty();
    if (verb.name == "distinct" && stage.argv.size() == 1 && !has_keys) return false;
    // The fields of a record end at its line breaks, which line verbs do not know.
    const bool names_field = verb.name == "by" || verb.name == "where" ||
                             ((verb.name == "count" || verb.name == "distinct") && stage.argv.size() > 1);
    if (names_field && job_.source.settings.contains("multiline")) return true;
    return !rows_.is_plain() || has_keys || is_new_on_lines(stage) || (verb.name == "by" && key_reaches_rows());
  }

  Status follow(const StageSpec& stage) {
    const VerbDescriptor* verb = verb_of_stage(stage);
    if (verb == nullptr) {
      program(stage);
      return Ok();
    }
    if (!works_on_rows(stage, *verb)) {
      line_verb(stage, *verb);
      return Ok();
    }
    const Status status = row_verb(stage, *verb);
    if (status.ok() || error_id(status) == ErrorId::kExpression) return status;
    if (unknown_) {
      stages_.verbs.back() = identity_verb();
      return Ok();
    }
    if (error_id(status) != ErrorId::kNoColumn || lost_at_.empty() || !rows_.is_plain()) return status;
    return make_error(ErrorId::kNoColumn, "`" + stage.text + "`: after `" + lost_at_ + "` the columns have no names",
                      {{"next",
                        "name them again with `parse`, refer to a field of the line (csv:2, tsv:2, json:.user), or "
                        "move this stage before that one"}});
  }

  void restore_keys() {
    if (batch_keys_.empty()) return;
    emit(keys_into_lines_verb());
    rows_.read_keyed_lines(std::exchange(batch_keys_, {}));
  }

  Status row_verb(const StageSpec& stage, const VerbDescriptor& verb) {
    restore_keys();
    if (is_lookup(stage) && !stage.table) {
      read_unknown();
      return fused(stage);
    }
    if (verb.name == "sort") return sort(stage);
    if (!verb.traits.stateful && begins_task(stage)) {
      if (rows_.has_work()) flush(rows_.pack());
      note_first_reader(false);
    }
    RS_ASSIGN_OR_RETURN(planned, verb.plan_rows(call_of(stage), &rows_));
    if (rows_.slots() > rows::kMaxSlots)
      return make_error(ErrorId::kVerbUse, absl::StrCat("the job uses more than ", rows::kMaxSlots, " columns"),
                        {{"next", "use fewer columns, or split the job in two"}});
    if (planned == nullptr) return fused(stage);
    RS_CHECK(planned->traits().stateful, "a stateless stage is part of a program");
    note_first_reader(rows_.parsed_input());
    stages_.verbs.back() = std::move(planned);
    return Ok();
  }

  Status fused(const StageSpec& stage) {
    stages_.verbs.back() = identity_verb();
    stages_.fused[index_] = stage.argv[0] == "parse" ? "yields " + rows_.description() : "";
    return Ok();
  }

  Status sort(const StageSpec& stage) {
    RS_ASSIGN_OR_RETURN(line, plan_sort_keys(call_of(stage), &rows_));
    flush(line);
    stages_.stand_ins[index_] = sort_by_keys();
    stages_.before[index_ + 1].push_back(remove_sort_keys());
    return Ok();
  }

  void line_verb(const StageSpec& stage, const VerbDescriptor& verb) {
    const bool keeps_keys = verb.traits.keys == KeyEffect::kKeeps;
    if (!keeps_keys) batch_keys_.clear();
    if (keeps_keys && !rows_.keys().empty()) {
      if (rows_.is_input() && verb.traits.keeps_lines) return postpone();
      batch_keys_ = rows_.take_keys();
      const rows::Slot key = rows_.write(rows::Write::Kind::kTyped, batch_keys_);
      flush(rows_.line(), key);
    } else {
      flush(rows_.line());
    }
    read_output(stage, verb.name == "distinct" ? ColumnRule::kKeeps : verb.columns);
    if (verb.traits.keys == KeyEffect::kSplits && words_reach_row_operator()) rows_.set_keys(rows_.columns());
  }

  // The next verb only selects among unchanged records, so the program can compute its keys after it.
  void postpone() {
    RowBuilder later = rows_;
    later.forget_work();
    flush(rows::kLineSlot);
    rows_ = std::move(later);
  }

  void program(const StageSpec& stage) {
    restore_keys();
    std::optional<rows::Slot> key;
    if (const std::vector<RowColumn> keys = rows_.take_keys(); !keys.empty())
      key = rows_.write(rows::Write::Kind::kCsv, keys, rows_.is_unquoted() ? kUnquotedTabs : kResultDialect);
    flush(stage.rows ? rows_.json() : rows_.line(), key);
    if (stage.rows) return rows_.read_source({}, {}, {});
    if (!rows_.is_plain() && (stage.text == "sed 1d" || stage.text == "tail -n +2"))
      rows_.notes.push_back("the header has already been removed, so `" + stage.text + "` drops a row of data");
    read_output(stage, program_column_rule(stage.argv[0]));
  }

  void read_output(const StageSpec& stage, ColumnRule rule) {
    if (rows_.is_plain() || rule != ColumnRule::kLoses) {
      rows_.read_line_form();
    } else {
      lost_at_ = stage.text;
      std::vector<std::string> notes = std::move(rows_.notes);
      rows_ = plain_rows();
      rows_.notes = std::move(notes);
    }
    if (rule != ColumnRule::kEdits || !rows_.is_csv()) return;
    // An edit may change the width of rows, or what their points and commas mean.
    stages_.before[index_ + 1].push_back(read_rows_verb(
        {.names = rows_.known_names(), .dialect = rows_.dialect(), .ragged = ragged_, .only_checks = true}));
    const auto has = [&](char c) { return stage.text.find(c) != std::string::npos; };
    if (has(',') && has('.')) rows_.forget_decimal_marks();
  }

  Status finish() {
    if (job_.sink.json) {
      std::set<std::string_view> names;
      for (const RowColumn& column : rows_.columns())
        if (!names.insert(column.name).second)
          return make_error(ErrorId::kBadSink,
                            "json: needs distinct keys, but two columns are named `" + column.name + "`",
                            {{"next", "rename or drop one of them with `select`, which also takes their numbers"}});
      flush(rows_.json());
      return Ok();
    }
    if (job_.sink.csv && !unknown_) return finish_csv();
    if (rows_.is_csv() && rows_.dialect().separator == '\t') {
      const bool ends_with_aggregate = !stages_.verbs.empty() && stages_.verbs.back() != nullptr &&
                                       verb_of_stage(job_.stages.back())->columns == ColumnRule::kComputes;
      stages_.result = {.columns = rows_.known_names(),
                        .keys = ends_with_aggregate ? rows_.facts.keys : 0,
                        .quoted = rows_.dialect().quote != '\0'};
    }
    flush(rows_.line());
    return Ok();
  }

  Status finish_csv() {
    if (rows_.is_open())
      return make_error(
          ErrorId::kBadSink, "csv: writes columns, but JSON records have no fixed columns",
          {{"columns", names_text(rows_.known_names())}, {"next", "select the columns: ... | select A,B > csv:FILE"}});
    if (rows_.is_plain())
      return make_error(
          ErrorId::kBadSink,
          "csv: writes a header, but " +
              (lost_at_.empty() ? "plain lines have no columns" : "after `" + lost_at_ + "` the columns have no names"),
          {{"next", "use > file:PATH to write the lines unchanged, or name columns with `parse`"}});
    RS_ASSIGN_OR_RETURN(options, parse_table_options(job_.sink.options, true));
    // Rows of CSV keep their separator, as their cells keep their decimal marks. Computed numbers have a point.
    const bool keeps_separator = job_.source.format == TableFormat::kCsv && !rows_.facts.aggregated;
    const char separator = options.separator.value_or(keeps_separator ? rows_.dialect().separator : ',');
    const bool is_record = rows_.is_csv() && rows_.is_input();
    const CsvDialect dialect = is_record ? rows_.dialect() : CsvDialect{.separator = separator};
    stages_.header = csv_header(rows_.known_names(), separator, options.guards_formulas);
    flush(is_record ? rows::kLineSlot : rows_.write(rows::Write::Kind::kCsv, rows_.columns(), dialect));
    stages_.write = csv_writer(job_.sink, {dialect, separator, options.guards_formulas});
    return Ok();
  }

  const JobSpec& job_;
  const bool no_chain_;
  RowBuilder rows_;
  TableStages stages_;
  size_t index_ = 0;
  std::vector<RowColumn> batch_keys_;  // The keys of a `by`, while they travel beside the lines as the keys of batches.
  std::optional<bool> parsed_next_;    // Whether the first operator after the source parses each line.
  bool unknown_ = false;               // A table has not been looked at, so its columns are not known.
  bool ragged_ = false;
  std::string lost_at_;  // The last stage that turned rows into plain lines.
};
}  // namespace

StatusOr<TableStages> lower_rows(const JobSpec& job, bool no_chain) {
  RS_CHECK(!job.source.table || job.source.table->format == job.source.format, "the table is this job's");
  return RowLowering(job, no_chain).lower();
}
}  // namespace rs
