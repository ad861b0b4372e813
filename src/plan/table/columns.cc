#include "plan/table/columns.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "format/table/cells.h"
#include "operators/identity/identity.h"
#include "operators/rows/rows.h"

namespace rs {
namespace {
// A program, or a verb for which one stands in, has the rule of the verb with its name unless it is listed here.
ColumnRule program_column_rule(const std::string& name) {
  constexpr std::string_view kKeepColumns[] = {"head", "tail", "tac", "shuf"};
  if (std::ranges::count(kKeepColumns, name) > 0) return ColumnRule::kKeeps;
  if (name == "sed") return ColumnRule::kEdits;
  if (name == "grep") return ColumnRule::kLoses;  // Options such as -o and -n change the rows.
  const VerbDescriptor* verb = find_verb(name);
  return verb != nullptr && !verb->takes_columns() ? verb->columns : ColumnRule::kLoses;
}

class ColumnResolver {
 public:
  ColumnResolver(const JobSpec& job, bool former_text_rules) : job_(job), former_text_rules_(former_text_rules) {}

  StatusOr<TableStages> resolve() && {
    RS_CHECK(!job_.source.table || job_.source.table->format == job_.source.format, "the table is this job's");
    if (job_.source.table) begin(*job_.source.table);
    for (const StageSpec& stage : job_.stages) {
      stages_.verbs.emplace_back();
      RS_RETURN_IF_ERROR(follow(stage));
    }
    if (job_.sink.csv) RS_RETURN_IF_ERROR(finish());
    stages_.notes = std::move(rows_.notes);
    return std::move(stages_);
  }

 private:
  void begin(const SourceTable& table) {
    has_columns_ = true;
    rows_ = {.is_json = table.format == TableFormat::kJson,
             .dialect = table.dialect,
             .ragged = table.ragged,
             .names = table.names,
             .has_all_names = table.has_all_names,
             .decimals = table.decimals,
             .notes = table.notes};
    ReadRows read{
        .dialect = table.dialect, .encoding = table.encoding, .ragged = table.ragged, .has_header = table.has_header};
    if (table.format == TableFormat::kCsv) read.names = table.names;
    for (const RecordLayout& file : table.files) read.offsets.push_back(file.offset);
    stages_.read = read_rows_verb(std::move(read));
  }

  Status follow(const StageSpec& stage) {
    const std::string& name = stage.argv[0];
    const VerbDescriptor* verb = stage.kind == StageSpec::Kind::kVerb && !stage.stands_in ? find_verb(name) : nullptr;
    if (!has_columns_) {
      if (lost_at_.empty() || verb == nullptr || !verb->takes_columns() || parse_verb(stage.argv).ok()) return Ok();
      return make_error(ErrorId::kNoColumn, "`" + stage.text + "`: after `" + lost_at_ + "` the columns have no names",
                        {{"next",
                          "refer to a field of the line (csv:2, tsv:2, json:.user), or move it before that stage; keep "
                          "`by` and its aggregate together, or the whole line becomes the key"}});
    }
    if (verb != nullptr && verb->parse_columns != nullptr) {
      RS_ASSIGN_OR_RETURN(resolved, verb->parse_columns({stage.argv, stage.text, former_text_rules_}, &rows_));
      stages_.verbs.back() = std::move(resolved);
      return Ok();
    }
    const ColumnRule rule = verb != nullptr ? verb->columns : program_column_rule(name);
    if (verb == nullptr) rows_.key_lost_at = stage.text;
    if (rule == ColumnRule::kEdits && !rows_.is_json) check_behind(stage);
    if (stage.text == "sed 1d" || stage.text == "tail -n +2")
      rows_.notes.push_back("the header has already been removed, so `" + stage.text + "` drops a row of data");
    if (rule == ColumnRule::kLoses) {
      has_columns_ = false;
      lost_at_ = stage.text;
    }
    return Ok();
  }

  // A stage that edits rows as text may change their width, or what their points and commas mean.
  void check_behind(const StageSpec& stage) {
    stages_.checks[stages_.verbs.size() - 1] =
        read_rows_verb({.names = rows_.names, .dialect = rows_.dialect, .ragged = rows_.ragged, .only_checks = true});
    const auto has = [&](char c) { return stage.text.find(c) != std::string::npos; };
    if (has(',') && has('.')) std::ranges::fill(rows_.decimals, DecimalMark::kAuto);
  }

  Status finish() {
    if (has_columns_ && rows_.is_json)
      return make_error(
          ErrorId::kBadSink, "csv: writes columns, but JSON records have no fixed columns",
          {{"columns", names_text(rows_.names)}, {"next", "select the columns: ... | select A,B > csv:FILE"}});
    if (!has_columns_)
      return make_error(
          ErrorId::kBadSink,
          "csv: writes a header, but " + (lost_at_.empty() ? "only csv: and json: sources name columns"
                                                           : "after `" + lost_at_ + "` the columns have no names"),
          {{"next", "use > file:PATH to write the lines unchanged"}});
    const StatusOr<TableOptions> options = parse_table_options(job_.sink.options, true);
    if (!options.ok()) return options.status();
    // Rows keep their separator, as their cells keep their decimal marks. Computed numbers have a point.
    const char separator = options->separator.value_or(rows_.aggregated ? ',' : rows_.dialect.separator);
    stages_.write = write_rows_verb({rows_.dialect, separator, options->guards_formulas});
    for (const std::string& name : rows_.names) {
      put_file_cell(name, separator, options->guards_formulas, &stages_.header);
      stages_.header += separator;
    }
    RS_CHECK(!stages_.header.empty(), "the header has a column");
    stages_.header.back() = '\n';
    return Ok();
  }

  const JobSpec& job_;
  const bool former_text_rules_;
  TableStages stages_;
  bool has_columns_ = false;
  TableColumns rows_;    // What the next stage gets, if it has columns.
  std::string lost_at_;  // The stage after which lines are no longer rows.
};
}  // namespace

std::vector<std::string> names_in_job(const JobSpec& job) {
  std::vector<std::string> names;
  const auto add = [&](std::string_view name) {
    if (name.find_first_not_of("0123456789 ") != name.npos) names.emplace_back(without_spaces(name));
  };
  for (const StageSpec& stage : job.stages) {
    const VerbDescriptor* verb = stage.kind == StageSpec::Kind::kVerb ? find_verb(stage.argv[0]) : nullptr;
    if (verb == nullptr || !verb->takes_columns()) continue;
    if (verb->column_names != nullptr) {
      std::ranges::for_each(verb->column_names(stage.argv).value_or(std::vector<std::string>()), add);
    } else {
      for (const std::string& word : VerbWords(stage.argv).subspan(1)) std::ranges::for_each(listed_names(word), add);
    }
    if (verb->columns == ColumnRule::kComputes) break;
  }
  return names;
}

StatusOr<TableStages> resolve_columns(const JobSpec& job, bool former_text_rules) {
  if (job.source.table || job.source.format == TableFormat::kNone)
    return ColumnResolver(job, former_text_rules).resolve();
  TableStages stages;
  for (const StageSpec& stage : job.stages) {
    stages.verbs.emplace_back();
    if (stage.kind != StageSpec::Kind::kVerb || !takes_columns(stage.argv[0])) continue;
    stages.verbs.back() = std::get<VerbPtr>(parse_verb(VerbWords(stage.argv).first(1)).value_or(identity_verb()));
  }
  return stages;
}
}  // namespace rs
