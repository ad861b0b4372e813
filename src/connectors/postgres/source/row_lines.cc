#include "connectors/postgres/source/row_lines.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "base/check.h"
#include "codecs/spelling.h"
#include "format/data_type.h"
#include "rows/value/convert.h"

namespace rs::postgres {
namespace {
constexpr uint32_t kNumericOid = 1700;

// The OIDs of built-in types are the same in all versions.
DataType::Kind kind_of_type(uint32_t oid) {
  using Kind = DataType::Kind;
  constexpr std::pair<uint32_t, Kind> kKinds[] = {{16, Kind::kBoolean},        {17, Kind::kBlob},
                                                  {20, Kind::kInt64},          {21, Kind::kInt16},
                                                  {23, Kind::kInt32},          {26, Kind::kUint32},
                                                  {114, Kind::kJson},          {700, Kind::kFloat},
                                                  {701, Kind::kDouble},        {1082, Kind::kDate},
                                                  {1083, Kind::kTime},         {1114, Kind::kTimestamp},
                                                  {1184, Kind::kTimestampUtc}, {kNumericOid, Kind::kDecimal},
                                                  {2950, Kind::kUuid},         {3802, Kind::kJson}};
  for (const auto& [known, kind] : kKinds)
    if (known == oid) return kind;
  return Kind::kText;
}

bool is_spelled_as_number(std::string_view text) {
  if (text == "NaN" || text == "Infinity" || text == "-Infinity") return true;
  return !text.empty() && text.find_first_not_of("0123456789+-.e") == std::string_view::npos;
}

// The infinities and the years before Christ keep the server's spelling.
void put_timestamp_text(std::string_view text, std::string* out) {
  std::string iso(text);
  if (const size_t space = iso.find(' '); space != std::string::npos && !iso.ends_with("BC")) iso[space] = 'T';
  if (iso.ends_with("+00")) iso.replace(iso.size() - 3, 3, "Z");
  rows::put_json_string(iso, out);
}

// In valid JSON, a control character can only be white space between tokens.
void put_json_text(std::string_view text, std::string* out) {
  for (const char c : text) out->push_back(static_cast<unsigned char>(c) < ' ' ? ' ' : c);
}

void put_cell_value(DataType::Kind kind, std::string_view text, std::string* out) {
  using Kind = DataType::Kind;
  const bool is_number = kind >= Kind::kInt8 && kind <= Kind::kDecimal;
  if (is_number && is_spelled_as_number(text)) {
    out->append(text);
  } else if (kind == Kind::kBoolean) {
    out->append(text == "t" ? "true" : "false");
  } else if (kind == Kind::kJson) {
    put_json_text(text, out);
  } else if (kind == Kind::kTimestamp || kind == Kind::kTimestampUtc) {
    put_timestamp_text(text, out);
  } else if (kind == Kind::kBlob && text.starts_with("\\x") && text.size() % 2 == 0) {
    codecs::print_blob(absl::HexStringToBytes({text.data() + 2, text.size() - 2}), out);
  } else {
    rows::put_json_string(text, out);
  }
}

void put_key_member(const SourceTable& table, const Cells& row, std::string* out) {
  RS_CHECK(!table.key.empty() && row.size() == table.columns.size(), "the row has a key");
  std::string key;
  for (const uint32_t column : table.key) {
    if (column != table.key.front()) key.push_back(',');
    for (const char c : row[column].text) key.append(c == ',' || c == '\\' ? "\\" : "").push_back(c);
  }
  out->append("\"key\":");
  rows::put_json_string(key, out);
  out->push_back(',');
}
}  // namespace

void put_row_object(const SourceTable& table, const Cells& row, std::string* out) {
  RS_CHECK(row.size() == table.columns.size() && !row.empty(), "the row has a cell for each column");
  for (size_t i = 0; i < row.size(); ++i) {
    RS_CHECK(row[i].kind != Cell::Kind::kUnchanged, "an omitted value has been taken from the old row");
    out->push_back(i == 0 ? '{' : ',');
    rows::put_json_string(table.columns[i].name, out);
    out->push_back(':');
    if (row[i].kind == Cell::Kind::kNull)
      out->append("null");
    else
      put_cell_value(kind_of_type(table.columns[i].base_type), row[i].text, out);
  }
  out->push_back('}');
}

void put_row_line(const SourceTable& table, const Cells& row, std::string* out) {
  out->push_back('{');
  if (!table.key.empty()) put_key_member(table, row, out);
  out->append("\"value\":");
  put_row_object(table, row, out);
  out->append("}\n");
}

void put_deletion_line(const SourceTable& table, const Cells& row, std::string* out) {
  out->push_back('{');
  put_key_member(table, row, out);
  out->append("\"value\":null}\n");
}

// A numeric without a precision, or with one that a decimal cannot have, gets its type from its values.
std::string source_schema(const SourceTable& table) {
  constexpr int32_t kModifierBase = 4;
  DataType columns{.kind = DataType::Kind::kStruct};
  for (const SourceColumn& column : table.columns) {
    DataType type{.kind = kind_of_type(column.base_type), .name = column.name};
    if (column.base_type == kNumericOid) {
      const int32_t packed = std::max(column.modifier, kModifierBase) - kModifierBase;
      type.precision = packed >> 16;
      type.scale = packed & 0xffff;
      if (type.precision == 0 || type.precision > kDecimalTypeDigits || type.scale > type.precision)
        type = {.name = column.name};
    }
    columns.children.push_back(std::move(type));
  }
  return schema_text(columns);
}
}  // namespace rs::postgres
