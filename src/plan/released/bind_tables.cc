#include "plan/released/bind_tables.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "operators/ends/rows/rows.h"
#include "operators/lines/identity/identity.h"
#include "operators/program_traits.h"
#include "operators/registry.h"
#include "operators/table_columns.h"
#include "plan/sample/columns.h"
#include "plan/sample/ends.h"
#include "plan/syntax/spelling.h"

namespace rs {
namespace {
class ColumnResolver {
 public:
  ColumnResolver(const JobSpec& job, LogicalPlan* plan) : job_(job), plan_(*plan) {}

  Status resolve() {
    RS_CHECK(!job_.source.table || job_.source.table->format == job_.source.format, "the table is this job's");
    if (job_.source.table) begin(*job_.source.table);
    for (size_t index = 0; index < job_.stages.size(); ++index) RS_RETURN_IF_ERROR(follow(&plan_.stage(index)));
    if (job_.sink.csv) RS_RETURN_IF_ERROR(finish());
    plan_.notes = std::move(rows_.notes);
    return Ok();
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
    plan_.nodes[0].verb = table_reader(job_, false);
  }

  Status follow(LogicalNode* node) {
    const StageSpec& stage = node->stage;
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
      const VerbCall call{.argv = stage.argv, .text = stage.text, .rules = &job_.rules()};
      RS_ASSIGN_OR_RETURN(resolved, verb->parse_columns(call, &rows_));
      node->verb = std::move(resolved);
      return Ok();
    }
    const ColumnRule rule = verb != nullptr ? verb->columns : program_traits(name).columns;
    if (verb == nullptr) rows_.key_lost_at = stage.text;
    if (rule == ColumnRule::kEdits && !rows_.is_json) check_behind(node);
    if (stage.text == "sed 1d" || stage.text == "tail -n +2")
      rows_.notes.push_back("the header has already been removed, so `" + stage.text + "` drops a row of data");
    if (rule == ColumnRule::kLoses) {
      has_columns_ = false;
      lost_at_ = stage.text;
    }
    return Ok();
  }

  // A stage that edits rows as text may change their width, or what their points and commas mean.
  void check_behind(LogicalNode* node) {
    node->after =
        read_rows_verb({.names = rows_.names, .dialect = rows_.dialect, .ragged = rows_.ragged, .only_checks = true});
    const auto has = [&](char c) { return node->stage.text.find(c) != std::string::npos; };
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
    plan_.sink().verb = write_rows_verb({rows_.dialect, separator, options->guards_formulas});
    plan_.sink().layout.header = csv_header(rows_.names, separator, options->guards_formulas);
    return Ok();
  }

  const JobSpec& job_;
  LogicalPlan& plan_;
  bool has_columns_ = false;
  TableColumns rows_;    // What the next stage gets, if it has columns.
  std::string lost_at_;  // The stage after which lines are no longer rows.
};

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

}  // namespace

Status bind_released_tables(const JobSpec& job, LogicalPlan* plan) {
  RS_RETURN_IF_ERROR(refuse_new_features(job));
  if (job.source.table || job.source.format == TableFormat::kNone) return ColumnResolver(job, plan).resolve();
  // The table has not been looked at, so the verbs come without their columns.
  for (LogicalNode& node : plan->nodes)
    if (node.stage.kind == StageSpec::Kind::kVerb && takes_columns(node.stage.argv[0]))
      node.verb = std::get<VerbPtr>(parse_verb(VerbWords(node.stage.argv).first(1)).value_or(identity_verb()));
  return Ok();
}
}  // namespace rs
