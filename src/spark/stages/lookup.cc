// Translates a Lookup step into a broadcast join. The program holds a copy of the table, so executors need no file.
#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "rows/program/lookup_table.h"
#include "rows/value/convert.h"
#include "spark/stages/steps.h"

namespace rs::spark {
namespace {
using TableRow = std::vector<rows::Value>;

// Returns each row that a key can find, once.
std::vector<TableRow> findable_rows(const rows::Lookup& lookup, rows::Arena* arena) {
  std::vector<TableRow> table;
  std::set<std::string> keys;
  for (const absl::string_view line : absl::StrSplit(lookup.table, '\n', absl::SkipEmpty())) {
    TableRow row;
    for (const absl::string_view text : absl::StrSplit(line, '\t'))
      row.push_back(rows::read_typed({text.data(), text.size()}, arena).value_or(rows::Value()));
    RS_CHECK(row.size() == lookup.keys.size() + lookup.slots.size(), "a row has its keys and its values");
    std::string key;
    const auto is_key = [&key](const rows::Value& value) { return rows::put_lookup_key(value, &key); };
    if (std::ranges::all_of(std::span(row).first(lookup.keys.size()), is_key) && keys.insert(key).second)
      table.push_back(std::move(row));
  }
  return table;
}

// The cells of a CSV table stay cells. The values of a JSON table keep their types as VARIANT.
Value table_column(const std::vector<TableRow>& table, size_t position, const std::string& name) {
  Value column = column_value(name, Type::kCell);
  for (const TableRow& row : table) {
    const rows::Value& value = row[position];
    if (value.type == rows::Type::kCell) column.mark = value.mark;
    if (value.type != rows::Type::kCell && !value.is_null()) column.type = Type::kJson;
  }
  return column;
}

// Returns a str literal with one JSON array for each row.
std::string table_literal(const std::vector<TableRow>& table, const std::vector<Value>& columns) {
  std::string literal = "r\"\"\"\n";
  rows::Arena arena;
  for (const TableRow& row : table) {
    for (size_t i = 0; i < row.size(); ++i) {
      literal += i == 0 ? "[" : ", ";
      std::string text(rows::to_text(row[i], &arena));
      if (columns[i].type == Type::kJson) rows::put_json(row[i], &(text = ""));
      if (rows::is_absent(row[i]))
        literal += "null";
      else
        rows::put_json_string(text, &literal);
    }
    literal += "]\n";
  }
  return literal + "\"\"\"";
}
}  // namespace

Status translate_lookup(const rows::Lookup& lookup, const SlotNames& names, Frame* frame, std::span<Datum> slots) {
  rows::Arena arena;
  const std::vector<TableRow> table = findable_rows(lookup, &arena);
  const size_t keys = lookup.keys.size();
  std::vector<Value> columns;
  std::vector<std::string> column_names, variants, conditions;
  for (size_t i = 0; i < keys + lookup.slots.size(); ++i) {
    const auto name = i < keys ? names.end() : names.find(lookup.slots[i - keys]);
    column_names.push_back(frame->new_column(name != names.end() ? name->second : i < keys ? "table_key" : "value"));
    columns.push_back(table_column(table, i, column_names.back()));
    if (columns.back().type == Type::kJson) variants.push_back(column_names.back());
  }
  for (size_t i = 0; i < keys; ++i) {
    const auto [of_row, of_table] = join_keys(value_of(slots[lookup.keys[i]]), columns[i]);
    conditions.push_back(of_row.operand() + " == " + of_table.operand());
  }
  const std::string constant = absl::StrCat("LOOKUP_TABLE_", frame->stages.constants.size() + 1);
  frame->stages.constants.push_back(constant + " = " + table_literal(table, columns));
  frame->put(absl::StrCat("table = table_of(run, ", constant, ", ", python_strs(column_names),
                          variants.empty() ? "" : ", variants=" + python_strs(variants), ")"));
  // The optimizer would remove a sort that lies directly below a join.
  if (frame->is_sorted) frame->add_column("sorted", computed(Type::kBoolean, "F.lit(True)"), true);
  frame->apply("join", {"F.broadcast(table)", "[" + absl::StrJoin(conditions, ", ") + "]", "\"left\""});
  for (size_t i = 0; i < lookup.slots.size(); ++i) slots[lookup.slots[i]] = Datum::of(columns[keys + i]);
  return Ok();
}
}  // namespace rs::spark
