#include "connectors/capture/source_table.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
template <class Fields>
void fields_of(Capture& capture, Fields& f) {
  f(capture.publication, capture.has_events, capture.skips_copy, capture.is_pattern, capture.exceptions);
  f(choice(capture.rows_for, RowsFor::kDebezium), capture.fills_values);
}

namespace {
constexpr std::string_view kSourceTableTag = "PGT";  // The digit of the format follows.

struct PlannedColumn {
  SourceColumn column = {};
};
template <class Fields>
void fields_of(PlannedColumn& stored, Fields& f) {
  f(stored.column.name, stored.column.base_type, stored.column.modifier, stored.column.type, stored.column.number);
}

// A table is written in the oldest format that holds it, so that nodes of earlier releases can read it.
struct PlannedTable {
  char format = '1';
  SourceTable table = {};
  std::vector<PlannedColumn> columns = {};
};
template <class Fields>
void fields_of(PlannedTable& stored, Fields& f) {
  SourceTable& table = stored.table;
  f(stored.format, table.database, table.name.schema, table.name.name, table.query, stored.columns);
  f(table.oid, table.key, table.is_partitioned, table.follows_truncate);
  table.has_types = stored.format != '1';
  if (!table.has_types) return;
  f(table.is_copied_whole);
  for (PlannedColumn& each : stored.columns) f(each.column.element_type, each.column.delimiter);
  if (stored.format >= '3') f(table.capture);
  if (stored.format >= '4') f(table.is_copied_exactly, table.generated_columns);
  if (stored.format >= '5') f(table.is_mysql, table.first_gtids);
}

bool is_usable(const SourceTable& table) {
  const bool has_name = is_valid_name(table.name.schema) && is_valid_name(table.name.name);
  const std::string& publication = table.capture.publication;
  return (table.query.empty() ? has_name : !table.is_followed()) && has_valid_columns(table) &&
         table.columns.empty() == table.capture.is_pattern && (publication.empty() || is_valid_name(publication));
}
}  // namespace

bool has_valid_columns(const SourceTable& table) {
  return std::ranges::all_of(table.columns, is_valid_name, &SourceColumn::name) &&
         std::ranges::all_of(table.key, [&](uint32_t column) { return column < table.columns.size(); });
}

std::string encode_source_table(const SourceTable& table) {
  RS_CHECK(is_usable(table) && (table.has_types || !table.needs_capture_level()), "the table has been described");
  PlannedTable stored{table.needs_capture_level() ? '3' : table.has_types ? '2' : '1', table};
  if (table.is_copied_exactly) stored.format = '4';
  if (table.is_mysql) stored.format = '5';
  for (const SourceColumn& column : table.columns) stored.columns.push_back({column});
  return std::string(kSourceTableTag) + write_fields(std::move(stored));
}

StatusOr<SourceTable> decode_source_table(std::string_view bytes) {
  PlannedTable stored;
  const bool is_read = bytes.starts_with(kSourceTableTag) && read_fields(bytes.substr(kSourceTableTag.size()), &stored);
  for (PlannedColumn& each : stored.columns) stored.table.columns.push_back(std::move(each.column));
  if (is_read && stored.format >= '1' && stored.format <= '5' && is_usable(stored.table)) return stored.table;
  return make_error(ErrorId::kStateDamaged, "could not decode the stored description of the source's table");
}

bool SourceTable::matches(const TableName& table) const {
  if (!capture.is_pattern) return table == name;
  const auto selects = [&table](const std::string& pattern) { return matches_pattern(pattern, table.name); };
  return table.schema == name.schema && table.name != kProgressTable && selects(name.name) &&
         std::ranges::none_of(capture.exceptions, selects);
}

std::vector<std::string> SourceTable::key_names() const {
  std::vector<std::string> names;
  names.reserve(key.size());
  for (const uint32_t column : key) names.push_back(columns[column].name);
  return names;
}

bool TableState::has_full_identity() const {
  return std::ranges::all_of(files, [](const File& file) { return file.identity == 'f'; });
}

bool matches_pattern(std::string_view pattern, std::string_view name) {
  const size_t first = pattern.find('*'), last = pattern.rfind('*');
  if (first == std::string_view::npos) return pattern == name;
  if (!name.starts_with(pattern.substr(0, first))) return false;
  name.remove_prefix(first);
  for (size_t star = first; star < last; star = pattern.find('*', star + 1)) {
    const std::string_view part = pattern.substr(star + 1, pattern.find('*', star + 1) - star - 1);
    const size_t at = name.find(part);
    if (at == std::string_view::npos) return false;
    name.remove_prefix(at + part.size());
  }
  return name.ends_with(pattern.substr(last + 1));
}
}  // namespace rs::postgres
