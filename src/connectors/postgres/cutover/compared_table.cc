#include "connectors/postgres/cutover/compared_table.h"

#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "connectors/capture/row_lines.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
// The lines of a job have no line breaks, and jsonb has neither an order of members nor U+0000.
constexpr const char* kJsonOnOneLine = R"(btrim(translate($0, E'\t\n\r', '   ')))";
constexpr const char* kJsonAsJsonb = R"(replace($0, E'\\u0000', E'\\ufffd')::jsonb)";

// A snapshot shows money with two places, whatever the currency has.
std::string amount_of_money(const SourceColumn& column, int places) {
  return absl::StrCat("round($0",
                      column.base_type == kMoneyOid ? "::money::numeric * 1e" + absl::StrCat(2 - places) : "::numeric",
                      ", 10)");
}

ComparedTable::Column compared_column(const SourceColumn& source, const SourceColumn& copy,
                                      const ComparisonRules& rules) {
  constexpr uint32_t kJsonbOid = 3802;
  ComparedTable::Column column{source.name, copy.name};
  const DataType type = type_of_column(source, true);
  column.has_same_order = source.base_type == copy.base_type && type.kind != DataType::Kind::kText &&
                          type.kind != DataType::Kind::kJson && !type.is_nested();
  if (source.value_type() == kJsonOid && copy.value_type() == kJsonbOid) {
    column.source_form = column.copy_form = absl::StrCat(kJsonAsJsonb, source.element_type != 0 ? "[]" : "");
  } else if (source.value_type() == kJsonOid) {
    column.source_form = column.copy_form = kJsonOnOneLine;
  } else if (source.base_type == kMoneyOid && (copy.base_type == kMoneyOid || type_of_column(copy, true).is_number())) {
    if (copy.base_type == kMoneyOid && rules.source_money_places == rules.copy_money_places) return column;
    column.source_form = amount_of_money(source, rules.source_money_places);
    column.copy_form = amount_of_money(copy, rules.copy_money_places);
  }
  return column;
}

// The order is the same on both servers, whatever their types and collations. RowBalance needs it only to stay small.
std::string ordered_rows(const ComparedTable& table, const TableState& state, bool is_copy, const std::string& filter) {
  std::vector<std::string> values, order;
  for (const ComparedTable::Column& column : table.columns) {
    const std::string name = "t." + quote_name(is_copy ? column.copy_name : column.name);
    const std::string& form = is_copy ? column.copy_form : column.source_form;
    values.push_back(form.empty() ? name : absl::StrReplaceAll(form, {{"$0", name + "::text"}}));
  }
  for (const size_t column : table.key)
    order.push_back(table.columns[column].has_same_order ? values[column]
                                                         : "format('%s', " + values[column] + ") COLLATE \"C\"");
  const std::string list = absl::StrJoin(values, ", ");
  if (order.empty()) order.push_back("ROW(" + list + ")::text COLLATE \"C\"");
  return absl::StrCat("SELECT ", list, " FROM ", state.is_partitioned ? "" : "ONLY ", quote_table(state.name), " AS t",
                      filter.empty() ? "" : " WHERE ", filter, " ORDER BY ", absl::StrJoin(order, ", "));
}
}  // namespace

std::string ComparedTable::source_query(const std::string& filter) const {
  return ordered_rows(*this, pair.source, false, filter);
}

std::string ComparedTable::copy_query() const { return ordered_rows(*this, pair.copy.value(), true, ""); }

ComparedTable compared_table(TablePair pair, const ComparisonRules& rules) {
  ComparedTable table{.pair = std::move(pair)};
  if (!table.pair.copy) return table;
  std::map<uint32_t, size_t> key;
  bool lacks_key = false;
  for (const TableState::Column& column : table.pair.source.columns) {
    if (!column.is_published) continue;
    const TableState::Column* const copy = copied_column(*table.pair.copy, column.name);
    if (copy == nullptr || (column.is_generated && !column.is_sent && rules.uses_stream)) {
      const bool is_needed = copy == nullptr && (!column.is_generated || column.place_in_key > 0);
      (is_needed ? table.missing_columns : table.skipped_columns).push_back(column.name);
      lacks_key |= column.place_in_key > 0;
      continue;
    }
    if (column.place_in_key > 0) key[column.place_in_key] = table.columns.size();
    table.columns.push_back(compared_column(column, *copy, rules));
  }
  for (const auto& [place, column] : key) table.key.push_back(column);
  if (lacks_key) table.key.clear();
  return table;
}
}  // namespace rs::postgres
