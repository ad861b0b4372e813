// The words of `recurse`.
#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "base/rules.h"
#include "operators/order/recurse/recurse.h"
#include "operators/planning/row_builder.h"
#include "rows/expr/bind.h"
#include "rows/expr/caret.h"

namespace rs {
namespace {
constexpr std::string_view kRecurseForm =
    "recurse n = n + 1, while(n < 10); the other settings are start(CONDITION), on(A, B), "
    "outer(CONDITION), once() and rounds(N)";

class RecursePlanner {
 public:
  RecursePlanner(std::string_view text, RowBuilder* rows) : text_(text), rows_(*rows) {}

  StatusOr<PlannedVerb> plan(const std::vector<rows::ListItem>& items) {
    for (const rows::ListItem& item : items)
      if (item.name) RS_RETURN_IF_ERROR(slot_of(*item.name).status());
    std::vector<RowColumn> results;
    for (const RowColumn& column : columns_) results.push_back({.name = column.name});
    for (const rows::ListItem& item : items)
      RS_RETURN_IF_ERROR(item.name ? add(item.value, &spec_.values) : add_setting(item.value));
    if (results.empty() || results.size() != spec_.values.size())
      return rows::expression_error(0, "`recurse` needs one next value for each of its columns", kRecurseForm);
    if (!spec_.has_table && (columns_.size() > results.size() || !spec_.round_keys.empty()))
      return rows::expression_error(0, "without start(), `recurse` has only the columns that it sets",
                                    "add such a column as `a = a`");
    if (!spec_.has_table)
      is_start_ = {.name = "start", .slot = rows_.compute(rows::constant_expression(rows::Value::of_boolean(true)))};
    spec_.slots = static_cast<uint32_t>(columns_.size());
    columns_.insert(columns_.begin(), is_start_);
    spec_.input.row = rows_.write(rows::Write::Kind::kTyped, columns_);
    spec_.input.program = rows_.take_program(std::vector{spec_.input.row});
    rows_.read_results(std::move(results), 0);
    return PlannedVerb{recurse_verb(std::move(spec_))};
  }

 private:
  StatusOr<rows::Slot> slot_of(const std::string& name) {
    auto known = std::ranges::find(columns_, name, &RowColumn::name);
    if (known == columns_.end()) {
      RS_ASSIGN_OR_RETURN(column, rows_.find(name));
      column.name = name;
      known = columns_.insert(columns_.end(), std::move(column));
    }
    return static_cast<rows::Slot>(known - columns_.begin() + 1);
  }

  Status add(const rows::Syntax& tree, std::vector<rows::Expression>* expressions) {
    const rows::Scope scope{.column = [this](const rows::Syntax& column) -> StatusOr<rows::BoundColumn> {
                              RS_ASSIGN_OR_RETURN(slot, slot_of(column.text));
                              return rows::BoundColumn{slot};
                            },
                            .rules = rows_.rules};
    RS_ASSIGN_OR_RETURN(bound, rows::bind_expression(tree, text_, scope));
    expressions->push_back(std::move(bound.expression));
    return Ok();
  }

  Status add_setting(const rows::Syntax& tree) {
    const auto is = [&tree](std::string_view name, size_t count) {
      return tree.kind == rows::Syntax::Kind::kCall && tree.text == name && tree.arguments.size() == count;
    };
    if (is("while", 1)) return add(tree.arguments[0], &spec_.conditions);
    if (is("on", 2)) {
      RS_RETURN_IF_ERROR(add(tree.arguments[0], &spec_.round_keys));
      return add(tree.arguments[1], &spec_.table_keys);
    }
    // The nodes of earlier revisions, which lack this rule too, cannot read such a plan.
    if (is("outer", 1) && !spec_.is_left_join && rows_.rules->has_postgres_dialect) {
      RS_RETURN_IF_ERROR(add(tree.arguments[0], &spec_.conditions));
      std::ranges::rotate(spec_.conditions, spec_.conditions.end() - 1);
      spec_.is_left_join = true;
    } else if (is("start", 1)) {
      RS_ASSIGN_OR_RETURN(condition, rows_.compile(tree.arguments[0], text_));
      is_start_ = std::move(condition);
      spec_.has_table = true;
    } else if (is("once", 0)) {
      spec_.is_distinct = true;
    } else if (!is("rounds", 1) || !absl::SimpleAtoi(tree.arguments[0].text, &spec_.most_rounds)) {
      return rows::expression_error(tree.begin, "this is not a setting of `recurse`", kRecurseForm);
    }
    return Ok();
  }

  const std::string_view text_;
  RowBuilder& rows_;
  RecurseSpec spec_;
  std::vector<RowColumn> columns_;  // By slot, from 1.
  RowColumn is_start_;
};

StatusOr<PlannedVerb> plan_recurse(const ListArguments& list, const StageContext& stage, RowBuilder* rows) {
  if (rows->weight() || !rows->keys().empty())
    return make_error(ErrorId::kVerbUse, "`recurse` takes neither rows that change nor a key",
                      {{"next", "write its input to a file first, without `by`"}});
  return RecursePlanner(stage.text, rows).plan(list.items);
}
}  // namespace

OperatorDescriptor describe_recurse() {
  // To the planner it is like `pivot`: it takes no weights, and makes other rows of all its input.
  return {.verbs = {{.name = "recurse",
                     .type = VerbType::kPivot,
                     .example = {"recurse", "line = line || line, while(length(line) < 3)"},
                     .traits = RecurseSpec::kTraits,
                     .columns = ColumnRule::kComputes,
                     .column_names =
                         [](VerbWords) { return StatusOr<std::vector<std::string>>(std::vector<std::string>()); },
                     .plan_rows = parse_then_plan<parse_list_arguments, plan_recurse>,
                     .reads_text = true,
                     .yields_to_program = true,
                     .rule = &Rules::has_column_types}},
          .help = {{"recurse A = E, ...",
                    "adds the rows that follow from each row, while(...) a\ncondition holds, as WITH RECURSIVE does"}},
          .decoders = {recurse_decoder()}};
}
}  // namespace rs
