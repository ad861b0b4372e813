// PIVOT and UNPIVOT, as DuckDB's statements and as the standard's clauses after a table.
#include <memory>
#include <utility>

#include "sql/syntax/parser.h"

namespace rs::sql {
namespace {
TableReference reshaped(bool pivots, uint32_t at, TablePtr rows, Reshaping reshaping) {
  return {.kind = pivots ? TableReference::Kind::kPivot : TableReference::Kind::kUnpivot,
          .name = {"", at},
          .reshaping = std::make_shared<const Reshaping>(std::move(reshaping)),
          .left = std::move(rows)};
}
}  // namespace

Query ScriptParser::reshaping_statement() {
  const uint32_t begin = token_.begin;
  const bool pivots = at("pivot");
  const std::string_view form =
      pivots ? "write PIVOT t ON a USING sum(b) GROUP BY c" : "write UNPIVOT t ON a, b INTO NAME n VALUE v";
  advance();
  TablePtr rows = table();
  Reshaping reshaping;
  expect("on", form);
  if (pivots) {
    do reshaping.keys.push_back(pivot_key());
    while (accept(","));
    if (accept("using")) reshaping.items = aliased_values();
    if (accept("group")) {
      expect("by", form);
      reshaping.group_by = expressions();
    }
  } else {
    reshaping.items = aliased_values();
    if (accept("into")) {
      expect("name", form);
      reshaping.name_column = identifier("a name").text;
      if (!accept("values")) expect("value", form);
      reshaping.value_column = identifier("a name").text;
      if (at(",")) refuse("UNPIVOT into several columns of values", "write one SELECT for each group, with UNION ALL");
    }
  }
  return all_columns_of(
      std::make_shared<const TableReference>(reshaped(pivots, begin, std::move(rows), std::move(reshaping))), begin);
}

TableReference ScriptParser::reshaping_clause(TablePtr rows) {
  const uint32_t begin = token_.begin;
  const bool pivots = at("pivot");
  const std::string_view form =
      pivots ? "write t PIVOT (sum(b) FOR a IN ('x', 'y'))" : "write t UNPIVOT (v FOR n IN (a, b))";
  advance();
  Reshaping reshaping{.keeps_nulls = at("include")};
  if (accept("include") || accept("exclude")) expect("nulls", form);
  const uint32_t opened = open(form);
  if (pivots) {
    reshaping.items = aliased_values();
    expect("for", form);
    do reshaping.keys.push_back(pivot_key());
    while (accept(",") || at_identifier());
    if (accept("group")) {
      expect("by", form);
      reshaping.group_by = expressions();
    }
  } else {
    if (at("(")) refuse("UNPIVOT into several columns of values", "write one SELECT for each group, with UNION ALL");
    reshaping.value_column = identifier("a name").text;
    expect("for", form);
    PivotKey columns = pivot_key();
    if (columns.listed.empty()) fail_expected("`in`", form);
    reshaping.name_column = columns.value.text;
    reshaping.items = std::move(columns.listed);
  }
  close(opened);
  return reshaped(pivots, begin, std::move(rows), std::move(reshaping));
}

PivotKey ScriptParser::pivot_key() {
  PivotKey key{expression(rows::Level::kMatch)};
  if (!accept("in")) return key;
  const uint32_t opened = open("write IN ('x', 'y' AS name)");
  if (at_query()) refuse("a subquery in the IN of PIVOT", "filter the rows by it, and leave out IN");
  key.listed = aliased_values();
  close(opened);
  return key;
}

std::vector<SelectItem> ScriptParser::aliased_values() {
  std::vector<SelectItem> items;
  do items.push_back(select_item());
  while (accept(","));
  return items;
}
}  // namespace rs::sql
