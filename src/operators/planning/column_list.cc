#include <algorithm>

#include "base/check.h"
#include "format/table/cells.h"
#include "operators/parse_words.h"
#include "operators/planning/parse_verb.h"
#include "rows/expr/caret.h"

namespace rs {
Status refuse_directions(std::span<const rows::ListItem> items) {
  for (const rows::ListItem& item : items)
    if (item.descending)
      return rows::expression_error(item.begin, "this stage does not order rows",
                                    "remove asc or desc, and add a stage such as sort amount desc");
  return Ok();
}

// A name such as user-agent also parses as arithmetic, so an operator counts only with a space or a `*`.
bool is_expression_list(VerbWords, std::string_view text) {
  const StatusOr<std::vector<rows::ListItem>> items = rows::parse_list(text);
  return items.ok() && std::ranges::any_of(*items, [&](const rows::ListItem& item) {
           using enum rows::Syntax::Kind;
           const std::string_view typed = text.substr(item.begin, item.end - item.begin);
           const bool is_name = item.value.kind == kColumn || item.value.kind == kLiteral;
           return item.name || (!is_name && typed.find_first_of(" *(") != std::string_view::npos);
         });
}

StatusOr<ColumnArguments> parse_column_list(const VerbCall& call, const RowScope& rows) {
  // A job file needs no quotes around a name such as Price (EUR).
  const auto exists = [&](const std::string& name) { return rows.has_column(without_spaces(name)); };
  RS_CHECK(!call.as_typed || !call.arguments.empty(), "a verb alone is a released spelling");
  if (call.as_typed && !std::ranges::all_of(listed_names(std::string(call.arguments)), exists)) {
    RS_ASSIGN_OR_RETURN(items, rows::parse_list(call.arguments));
    return ColumnArguments{std::move(items)};
  }
  RS_ASSIGN_OR_RETURN(names, rows.names_in(call.argv));
  return ColumnArguments{.names = std::move(names)};
}

StatusOr<std::vector<RowColumn>> plan_column_list(const ColumnArguments& list, std::string_view text, bool adds,
                                                  RowBuilder* rows) {
  if (list.items.empty()) return rows->find_all(list.names);
  RS_RETURN_IF_ERROR(refuse_directions(list.items));
  std::vector<RowColumn> columns;
  for (const rows::ListItem& item : list.items) {
    if (item.value.kind == rows::Syntax::Kind::kStar && !adds) {
      if (rows->is_open())
        return rows::with_offset(wrong_use("select", "`*` needs fixed columns, which these records do not have",
                                           "set NAME = EXPRESSION, which keeps all members"),
                                 item.begin);
      columns.insert(columns.end(), rows->columns().begin(), rows->columns().end());
      continue;
    }
    if (adds && item.name && item.value.kind == rows::Syntax::Kind::kLiteral) {
      const std::string typed(text.substr(item.begin, item.end - item.begin));
      return rows::expression_error(item.begin, "this gives every row the same key",
                                    "to filter, write where " + typed + "; to group by the test, by (" + typed + ")");
    }
    RS_ASSIGN_OR_RETURN(column, rows->compile_item(item, text));
    if (adds && item.name) rows->set(column);
    columns.push_back(std::move(column));
  }
  return columns;
}
}  // namespace rs
