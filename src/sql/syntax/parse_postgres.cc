// The syntax that clients of PostgreSQL use in their queries of the catalog.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "rows/expr/over.h"
#include "sql/syntax/parser.h"

namespace rs::sql {
// ARRAY(query) is coalesce((SELECT list(x) FROM (query) t(x)), []). The list has the order of the query.
Syntax ScriptParser::array_of_query() {
  const uint32_t begin = token_.begin;
  advance();
  const uint32_t opened = open("");
  const Name name{"element", begin};
  TableReference rows{.kind = TableReference::Kind::kSubquery,
                      .name = {"", begin},
                      .alias = {"array", begin},
                      .column_aliases = {name},
                      .query = query()};
  close(opened);
  Syntax element = node(Syntax::Kind::kColumn, name.text, begin);
  element.path = {{name.text}};
  Query all = all_columns_of(std::make_shared<const TableReference>(std::move(rows)), begin);
  all.select.items.at(0).value = call("list", begin, rows::trees(std::move(element)));
  subqueries_.push_back(std::make_shared<const Query>(std::move(all)));
  Syntax list = call(kSubqueryCall, begin,
                     rows::trees(literal(rows::Type::kDecimal, absl::StrCat(subqueries_.size() - 1), begin)));
  return node(Syntax::Kind::kCoalesce, "array", begin, rows::trees(std::move(list), call("list_value", begin, {})));
}

// A value of regclass or its like is both a number and a name. A column or a number is cast in order to show its name,
// and anything else to find its number. The catalog has a macro for each direction.
std::optional<Syntax> ScriptParser::catalog_cast(const Syntax& value, uint32_t sign) {
  if (!is_on_database_ || !at_any({"regclass", "regtype", "regnamespace", "regproc"})) return std::nullopt;
  const bool is_number = value.kind == Syntax::Kind::kColumn || value.type == rows::Type::kDecimal;
  const std::string macro = is_number ? token_.keyword + "_name" : "to_" + token_.keyword;
  advance();
  return expanded(call(macro, sign, rows::trees(value)));
}

// Any function may stand in FROM, and the alias of the table also names its one column.
void ScriptParser::as_postgres_function(TableReference* function) {
  std::string& name = function->name.text;
  const uint32_t at = function->name.at;
  const bool is_scalar = macro_named(name, false) != nullptr || name == "string_to_array";
  if (!is_scalar && name != "generate_series") return;
  if (function->alias.text.empty()) function->alias = function->name;
  if (function->column_aliases.empty()) function->column_aliases = {function->alias};
  if (!is_scalar) return;
  Syntax value = expanded(call(std::exchange(name, "unnest"), at, std::move(function->arguments)));
  function->arguments = rows::trees(call("list_value", at, rows::trees(std::move(value))));
}
}  // namespace rs::sql
