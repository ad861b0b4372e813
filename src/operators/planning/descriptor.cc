// parse, set and unnest.
#include <algorithm>

#include "operators/descriptor.h"
#include "operators/parse_words.h"
#include "operators/planning/parse_verb.h"
#include "operators/planning/row_builder.h"
#include "operators/planning/run_rows.h"
#include "rows/expr/caret.h"

namespace rs {
namespace {
// The key would keep the old value, which nobody expects.
Status check_not_key(const RowColumn& column, const rows::ListItem& item, const RowBuilder& rows) {
  if (std::ranges::count(rows.keys(), column.name, &RowColumn::name) == 0) return Ok();
  return rows::expression_error(item.begin, "`" + column.name + "` is already the key, so it cannot change here",
                                "move `by` after this stage");
}

// Each assignment sees those before it.
Status plan_set(const ListArguments& list, const StageContext& stage, RowBuilder* rows) {
  if (list.items.empty()) return wrong_use("set", "expected NAME = EXPRESSION", "set seconds = ms / 1000");
  RS_RETURN_IF_ERROR(refuse_directions(list.items));
  for (const rows::ListItem& item : list.items) {
    if (!item.name)
      return rows::expression_error(item.begin, "this expression has no column to go into",
                                    "write NAME = EXPRESSION, as in set seconds = ms / 1000");
    RS_ASSIGN_OR_RETURN(column, rows->compile_item(item, stage.text));
    RS_RETURN_IF_ERROR(check_not_key(column, item, *rows));
    rows->set(column);
  }
  return Ok();
}

Status plan_unnest(const ListArguments& list, const StageContext& stage, RowBuilder* rows) {
  if (list.items.empty()) return wrong_use("unnest", "expected a column that holds an array", "unnest tags");
  RS_RETURN_IF_ERROR(refuse_directions(list.items));
  if (list.items.size() > 1)
    return rows::expression_error(list.items[1].begin, "`unnest` takes one array",
                                  "use one `unnest` stage for each array");
  const rows::ListItem& item = list.items.front();
  if (!item.name && item.value.kind != rows::Syntax::Kind::kColumn && item.value.kind != rows::Syntax::Kind::kLiteral)
    return rows::expression_error(item.begin, "the elements need a column to go into",
                                  "unnest item = " + std::string(stage.text));
  if (rows->unnests() == rows::kMaxUnnests)
    return wrong_use("unnest", "at most " + std::to_string(rows::kMaxUnnests) + " arrays can be unnested in a row",
                     "unnest tags");
  RS_ASSIGN_OR_RETURN(array, rows->compile_item(item, stage.text));
  RS_RETURN_IF_ERROR(check_not_key(array, item, *rows));
  const RowColumn element{.name = array.name, .slot = rows->new_slot(), .declared = declared_element(array.declared)};
  const std::string typed(stage.text.substr(item.value.begin, item.value.end - item.value.begin));
  rows->add_step(rows::Unnest{.array = array.slot, .name = typed, .slot = element.slot});
  rows->set(element);
  return Ok();
}
}  // namespace

OperatorDescriptor describe_table() {
  return {.verbs = {{.name = "parse",
                     .type = VerbType::kParse,
                     .example = {"parse", "csv a,b"},
                     .plan_rows = plan_parse,
                     .reads_text = true,
                     .yields_to_program = true},
                    {.name = "set",
                     .type = VerbType::kProject,
                     .example = {"set", "c = length(line)"},
                     .plan_rows = parse_then_plan<parse_list_arguments, plan_set>,
                     .reads_text = true,
                     .yields_to_program = true},
                    {.name = "unnest",
                     .type = VerbType::kUnnest,
                     .example = {"unnest", "c = string_split(line, \" \")"},
                     .plan_rows = parse_then_plan<parse_list_arguments, plan_unnest>,
                     .reads_text = true,
                     .yields_to_program = true}},
          .help = {{"parse FORMAT",
                    "turns lines into rows: json, logfmt, combined, syslog,\ncsv A,B, regex RE or grok PATTERN; `from "
                    "COLUMN` parses\none column"},
                   {"set A = EXPR, ...", "adds or replaces columns (rainstorm help expressions)"},
                   {"unnest COLUMN", "one row for each element of an array"}},
          .decoders = run_rows_decoders()};
}
}  // namespace rs
