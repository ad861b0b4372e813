#include "connectors/postgres/described_rows.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/fields.h"
#include "connectors/capture/row_lines.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
constexpr std::string_view kRowStart = R"({"#table":")";
constexpr uint32_t kTextOid = 25, kTextArrayOid = 1009;

struct DescribedColumn {
  SourceColumn column = {};
};
template <class Fields>
void fields_of(DescribedColumn& described, Fields& f) {
  SourceColumn& column = described.column;
  f(column.name, column.base_type, column.modifier, column.element_type, column.is_not_null);
}

struct DescribedTable {
  std::string database = {};
  TableName name = {};
  std::vector<DescribedColumn> columns = {};
  std::vector<uint32_t> key = {};
  bool is_copied_exactly = false, is_mysql = false;
};
template <class Fields>
void fields_of(DescribedTable& table, Fields& f) {
  f(table.database, table.name.schema, table.name.name, table.columns, table.key);
  f.tail(table, &DescribedTable::is_copied_exactly, &DescribedTable::is_mysql);
}

SourceColumn as_the_job_sees_it(SourceColumn column) {
  DataType type = type_of_column(column, true);
  if (column.element_type != 0) type = DataType(type.children[0]);
  if (type.precision == 0) column.modifier = -1;
  if (type.kind == DataType::Kind::kText) {
    column.base_type = column.element_type != 0 ? kTextArrayOid : kTextOid;
    if (column.element_type != 0) column.element_type = kTextOid;
  }
  column.is_not_null = false;
  return column;
}
}  // namespace

SourceColumn as_a_copy_has_it(const SourceColumn& column) {
  const bool is_built_in = column.value_type() < kFirstOwnOid;
  const uint32_t type = is_built_in ? column.value_type() : kFirstOwnOid;
  const bool is_array = column.element_type != 0;
  return {.name = column.name,
          .base_type = is_array ? 0 : type,
          .modifier = is_built_in ? column.modifier : -1,
          .element_type = is_array ? type : 0};
}

std::string table_member(const SourceTable& table, bool is_exact) {
  DescribedTable described{
      .name = {"", table.name.name}, .key = table.key, .is_copied_exactly = table.is_copied_exactly};
  if (is_exact) described = {table.database, table.name, {}, table.key, false, table.is_mysql};
  for (const SourceColumn& column : table.columns)
    described.columns.push_back({is_exact                  ? column
                                 : table.is_copied_exactly ? as_a_copy_has_it(column)
                                                           : as_the_job_sees_it(column)});
  return absl::StrCat("\"", kTableMember, "\":\"", absl::WebSafeBase64Escape(write_fields(std::move(described))), "\"");
}

std::string in_edition(std::string member, uint32_t edition) {
  return edition == 0 ? member : member.insert(member.size() - 1, absl::StrCat(".", edition));
}

std::string as_extension(std::string member) { return member.insert(member.size() - 1, ".+"); }

std::string_view description_in(std::string_view row) {
  const size_t end = row.starts_with(kRowStart) ? row.find('"', kRowStart.size()) : std::string_view::npos;
  return end == std::string_view::npos ? "" : row.substr(kRowStart.size(), end - kRowStart.size());
}

std::string_view members_after_description(std::string_view row) {
  const std::string_view description = description_in(row);
  if (description.empty()) return "";
  row.remove_prefix(kRowStart.size() + description.size() + 1);
  return row.substr(row.starts_with(',') ? 1 : 0);
}

std::optional<SourceTable> decode_description(std::string_view description) {
  description = description.substr(0, description.find('.'));
  std::string bytes;
  DescribedTable described;
  if (!absl::WebSafeBase64Unescape({description.data(), description.size()}, &bytes) || !read_fields(bytes, &described))
    return std::nullopt;
  SourceTable table{.database = described.database, .name = described.name, .key = described.key, .has_types = true};
  table.is_copied_exactly = described.is_copied_exactly;
  table.is_mysql = described.is_mysql;
  for (DescribedColumn& each : described.columns) table.columns.push_back(std::move(each.column));
  return has_valid_columns(table) ? std::optional(std::move(table)) : std::nullopt;
}

bool takes_described_rows(const TableShape& shape) {
  return shape.has_signs && shape.key.size() == 1 && shape.key[0] == kTableMember;
}

TableShape shape_of_table(const SourceTable& table) {
  return {.key = table.key_names(), .schema = source_schema(table), .has_signs = true, .has_final_types = true};
}

std::string with_table_name(std::string_view pattern, std::string_view name) {
  std::string text(pattern);
  if (const size_t star = text.find('*'); star != std::string::npos) text.replace(star, 1, name);
  return text;
}
}  // namespace rs::postgres
