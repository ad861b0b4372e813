#include "connectors/postgres/source/source_table.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "connectors/postgres/advice.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
template <class Fields>
void fields_of(SourceColumn& column, Fields& f) {
  f(column.name, column.base_type, column.modifier, column.type, column.number);
}
template <class Fields>
void fields_of(SourceTable& table, Fields& f) {
  f(table.database, table.name.schema, table.name.name, table.query, table.columns);
  f(table.oid, table.key, table.is_partitioned, table.follows_truncate);
  if (!table.has_types) return;
  f(table.is_copied_whole);
  for (SourceColumn& column : table.columns) f(column.element_type, column.delimiter);
}

namespace {
constexpr std::string_view kSourceTableTag = "PGT1", kTypedTableTag = "PGT2";

bool is_usable(const SourceTable& table) {
  const bool has_name = is_valid_name(table.name.schema) && is_valid_name(table.name.name);
  return (table.query.empty() ? has_name : table.key.empty()) && !table.columns.empty() &&
         std::ranges::all_of(table.columns, is_valid_name, &SourceColumn::name) &&
         std::ranges::all_of(table.key, [&](uint32_t column) { return column < table.columns.size(); });
}

// The stream does not report the default that the existing rows get, so only a new copy could have their values.
Status check_no_gained_column(const SourceTable& table, const TableState& now) {
  if (!table.is_copied_whole) return Ok();
  for (const TableState::Column& column : now.columns) {
    if (column.is_generated || std::ranges::count(table.columns, column.name, &SourceColumn::name) > 0) continue;
    return make_error(ErrorId::kTableChanged,
                      table.text() + " has gained the column " + column.name + ", which its copy would lack",
                      {{"note", "a job that names its columns with `select` ignores new ones"}, {"next", kStartOver}});
  }
  return Ok();
}
}  // namespace

std::string encode_source_table(const SourceTable& table) {
  RS_CHECK(is_usable(table), "the table has been described");
  return std::string(table.has_types ? kTypedTableTag : kSourceTableTag) + write_fields(table);
}

StatusOr<SourceTable> decode_source_table(std::string_view bytes) {
  SourceTable table{.has_types = bytes.starts_with(kTypedTableTag)};
  if ((table.has_types || bytes.starts_with(kSourceTableTag)) &&
      read_fields(bytes.substr(kSourceTableTag.size()), &table) && is_usable(table))
    return table;
  return make_error(ErrorId::kStateDamaged, "could not decode the stored description of the PostgreSQL source");
}

Status table_changed(const SourceTable& table, const std::string& how) {
  return make_error(ErrorId::kTableChanged, table.text() + " " + how, {{"next", kStartOver}});
}

std::string why_updates_fail(const TableState& state) {
  if (!std::ranges::all_of(state.files, &TableState::File::has_identity)) return "has no replica identity";
  const auto column = std::ranges::find_if(state.columns, &TableState::Column::is_virtual);
  if (column == state.columns.end() || std::ranges::none_of(state.files, &TableState::File::has_full_identity))
    return "";
  return "has REPLICA IDENTITY FULL and the virtual generated column " + column->name;
}

StatusOr<TableVersion> check_unchanged(const SourceTable& table, const TableVersion& before, const TableState& now) {
  RS_CHECK(table.oid != 0 && !table.key.empty(), "the table is followed");
  if (now.oid != table.oid) return table_changed(table, "was dropped, renamed or replaced");
  TableVersion version;
  size_t key_columns = 0;
  for (uint32_t i = 0; i < table.columns.size(); ++i) {
    const SourceColumn& column = table.columns[i];
    const auto found = std::ranges::find(now.columns, column.name, &TableState::Column::name);
    if (found == now.columns.end() || found->number != column.number)
      return table_changed(table, "has lost its column " + column.name);
    if (found->type != column.type) return table_changed(table, "has another type in its column " + column.name);
    version.columns.push_back(found->version);
    key_columns += found->place_in_key > 0 && std::ranges::count(table.key, i) > 0 ? 1 : 0;
  }
  const auto others = static_cast<size_t>(std::ranges::count(now.columns, 0U, &TableState::Column::place_in_key));
  if (key_columns != table.key.size() || key_columns + others != now.columns.size())
    return table_changed(table, "has another primary key or replica identity");
  RS_RETURN_IF_ERROR(check_no_gained_column(table, now));
  if (now.has_heirs) return table_changed(table, "has a table that inherits from it");
  if (!std::ranges::all_of(now.files, &TableState::File::is_logged))
    return table_changed(table, "is unlogged, or has such a partition");
  for (const TableState::File& file : now.files) version.files.emplace_back(file.oid, file.node);
  if (before.columns.empty()) return version;
  // VACUUM FULL changes only the file, and SET DEFAULT only the column. ALTER TYPE ... USING changes both.
  if (!table.is_partitioned && version.files != before.files && version.columns != before.columns)
    return table_changed(table, "was rewritten with an altered column");
  return version;
}
}  // namespace rs::postgres
