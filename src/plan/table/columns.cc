#include "plan/table/columns.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "format/table/cells.h"
#include "operators/identity/identity.h"
#include "operators/program_traits.h"
#include "operators/rows/rows.h"
#include "plan/bind/bind_rows.h"
#include "plan/syntax/spelling.h"
#include "plan/table/ends.h"
#include "rows/expr/syntax.h"

namespace rs {
namespace {
// Plans the verbs on tables as the releases before rows did. Replays compare its output, so it must never change.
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
    stages_.read = table_reader(job_, false);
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
      const VerbCall call{
          .argv = stage.argv, .text = stage.text, .former_text_rules = former_text_rules_, .former_tables = true};
      RS_ASSIGN_OR_RETURN(resolved, verb->parse_columns(call, &rows_));
      stages_.verbs.back() = std::move(resolved);
      return Ok();
    }
    const ColumnRule rule = verb != nullptr ? verb->columns : program_traits(name).columns;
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
    stages_.header = csv_header(rows_.names, separator, options->guards_formulas);
    return Ok();
  }

  const JobSpec& job_;
  const bool former_text_rules_;
  TableStages stages_;
  bool has_columns_ = false;
  TableColumns rows_;    // What the next stage gets, if it has columns.
  std::string lost_at_;  // The stage after which lines are no longer rows.
};

StatusOr<TableStages> resolve_as_released(const JobSpec& job, bool former_text_rules) {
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

// A job file may name a column such as Price (EUR) without quotes, which also reads as an expression.
bool names_one_column(const JobSpec& job, const StageSpec& stage) {
  const bool lists_columns = stage.type() == VerbType::kKey || stage.type() == VerbType::kProject;
  if (job.source.format == TableFormat::kNone || !lists_columns || find_verb(stage.argv[0])->parse == nullptr)
    return false;
  return !job.source.table || std::ranges::count(job.source.table->names, stage.arguments) > 0;
}

Status refuse_new_features(const JobSpec& job) {
  std::string feature = job.source.settings.contains("multiline") ? "multiline=" : new_feature_of_ends(job);
  for (const StageSpec& stage : job.stages) {
    const bool is_new = job.source.format == TableFormat::kNone ? is_new_on_lines(stage) : is_new_stage(stage);
    if (feature.empty() && is_new && !names_one_column(job, stage)) feature = "`" + stage.text + "`";
  }
  if (feature.empty()) return Ok();
  return make_error(ErrorId::kVerbUse, feature + " is not available in a job that began before release 0.3.0",
                    {{"next", "run it as a new job, with a new state and output"}});
}

// Adds the columns that an expression, or a list of them, reads. The names that it gives go to *given.
void add_expression_names(const StageSpec& stage, std::vector<std::string>* names, std::vector<std::string>* given) {
  std::string_view text = stage.arguments;
  if (stage.type() == VerbType::kTop) text.remove_prefix(std::min(text.find(' '), text.size()));
  const std::string condition = "(" + stage.arguments + ")";
  size_t end = 0;
  const auto items = rows::parse_list(stage.type() == VerbType::kFilter ? condition : text, &end);
  for (const rows::ListItem& item : items.value_or(std::vector<rows::ListItem>())) {
    for (const rows::Syntax* column : rows::columns_in(item.value))
      if (std::ranges::count(*given, column->text) == 0) names->push_back(column->text);
    if (item.name) given->push_back(*item.name);
  }
}
}  // namespace

std::string csv_header(const std::vector<std::string>& names, char separator, bool guards_formulas) {
  RS_CHECK(!names.empty(), "the header has a column");
  std::string header;
  for (const std::string& name : names) {
    put_file_cell(name, separator, guards_formulas, &header);
    header += separator;
  }
  header.back() = '\n';
  return header;
}

std::vector<std::string> names_in_job(const JobSpec& job) {
  std::vector<std::string> names, given;
  const auto add = [&](std::string_view name) {
    name = without_spaces(name);
    if (name.find_first_not_of("0123456789") != name.npos && std::ranges::count(given, name) == 0)
      names.emplace_back(name);
  };
  for (const StageSpec& stage : job.stages) {
    const VerbDescriptor* verb = stage.kind == StageSpec::Kind::kVerb ? find_verb(stage.argv[0]) : nullptr;
    if (verb == nullptr) continue;
    if (verb->type == VerbType::kParse || verb->type == VerbType::kLookup || verb->type == VerbType::kJoin) break;
    if (stage.as_typed) {
      add_expression_names(stage, &names, &given);
    } else if (verb->column_names != nullptr) {
      std::ranges::for_each(verb->column_names(stage.argv).value_or(std::vector<std::string>()), add);
    } else if (verb->takes_columns()) {
      for (const std::string& word : VerbWords(stage.argv).subspan(1)) std::ranges::for_each(listed_names(word), add);
    }
    if (verb->columns == ColumnRule::kComputes) break;
  }
  return names;
}

StatusOr<TableStages> resolve_columns(const JobSpec& job, bool former_text_rules, bool no_chain) {
  if (!job.former_tables && !former_text_rules) return lower_rows(job, no_chain);
  RS_RETURN_IF_ERROR(refuse_new_features(job));
  return resolve_as_released(job, former_text_rules);
}
}  // namespace rs
