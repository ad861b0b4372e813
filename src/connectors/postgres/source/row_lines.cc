#include "connectors/postgres/source/row_lines.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "format/data_type.h"
#include "format/json/json_null.h"
#include "rows/value/convert.h"
#include "rows/value/spelling.h"

namespace rs::postgres {
namespace {
constexpr uint32_t kNumericOid = 1700, kIntervalOid = 1186, kTimeWithZoneOid = 1266;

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

// A numeric without a precision, or with one that a decimal cannot have, is `numeric`. Earlier jobs take it for `any`.
DataType type_of_source_column(const SourceColumn& column, bool has_types) {
  constexpr int32_t kModifierBase = 4;
  const uint32_t oid = column.element_type != 0 ? column.element_type : column.base_type;
  DataType type{kind_of_type(oid)};
  if (has_types && oid == kIntervalOid) type.kind = DataType::Kind::kInterval;
  if (has_types && oid == kTimeWithZoneOid) type.kind = DataType::Kind::kTimeUtc;
  if (oid == kNumericOid) {
    const int32_t packed = std::max(column.modifier, kModifierBase) - kModifierBase;
    const int32_t precision = packed >> 16, scale = packed & 0xffff;
    const bool is_decimal = precision > 0 && precision <= kDecimalTypeDigits && scale <= precision;
    type = is_decimal ? DataType::decimal(precision, scale) : has_types ? type : DataType();
  }
  return column.element_type != 0 ? DataType::list(std::move(type)) : type;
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
    rs::print_blob(absl::HexStringToBytes({text.data() + 2, text.size() - 2}), out);
  } else {
    rows::put_json_string(text, out);
  }
}

// ISO 8601 calls 1 BC the year 0, and 2 BC the year -1.
std::string with_signed_year(std::string_view text) {
  const size_t end = text.find('-');
  uint32_t year = 0;
  if (end == text.npos || !absl::SimpleAtoi({text.data(), end}, &year) || year == 0) return std::string(text);
  return absl::StrCat(year > 1 ? "-" : "", absl::Dec(year - 1, absl::kZeroPad4), std::string(text.substr(end)));
}

void put_typed_cell(DataType::Kind kind, std::string_view text, std::string* out) {
  constexpr std::string_view kBeforeChrist = " BC";
  if (kind == DataType::Kind::kJson && absl::StripAsciiWhitespace({text.data(), text.size()}) == "null") {
    out->append(kJsonNull);
  } else if ((kind == DataType::Kind::kDate || kind == DataType::Kind::kTimestamp ||
              kind == DataType::Kind::kTimestampUtc) &&
             text.ends_with(kBeforeChrist)) {
    put_cell_value(kind, with_signed_year(text.substr(0, text.size() - kBeforeChrist.size())), out);
  } else {
    put_cell_value(kind, text, out);
  }
}

// Removes the element with which the rest of an array begins, and returns it without its quotes and escapes.
std::string take_array_element(char delimiter, std::string_view* rest) {
  std::string element;
  size_t at = 0;
  for (bool is_quoted = false; at < rest->size(); ++at) {
    const char c = (*rest)[at];
    if (!is_quoted && (c == delimiter || c == '}')) break;
    if (c == '"') {
      is_quoted = !is_quoted;
    } else {
      element.push_back(c == '\\' && at + 1 < rest->size() ? (*rest)[++at] : c);
    }
  }
  rest->remove_prefix(at);
  return element;
}

// Further dimensions become inner lists. An array keeps the server's text if a list would lose something: a lower bound
// other than 1, which precedes the braces, or the difference between an inner list and an element that is JSON.
void put_array_cell(const SourceColumn& column, std::string_view text, std::string* out) {
  const DataType::Kind kind = kind_of_type(column.element_type);
  if (!text.starts_with('{') || (kind == DataType::Kind::kJson && text.starts_with("{{")))
    return rows::put_json_string(text, out);
  while (!text.empty()) {
    const char first = text[0];
    if (first == '{' || first == '}' || first == column.delimiter) {
      out->push_back(first == '{' ? '[' : first == '}' ? ']' : ',');
      text.remove_prefix(1);
      continue;
    }
    const std::string element = take_array_element(column.delimiter, &text);
    if (first != '"' && element == "NULL") {
      out->append("null");
    } else {
      put_typed_cell(kind, element, out);
    }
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
    else if (table.columns[i].element_type != 0)
      put_array_cell(table.columns[i], row[i].text, out);
    else if (table.has_types)
      put_typed_cell(kind_of_type(table.columns[i].base_type), row[i].text, out);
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

std::string source_schema(const SourceTable& table) {
  DataType columns{.kind = DataType::Kind::kStruct};
  for (const SourceColumn& column : table.columns)
    columns.children.push_back(type_of_source_column(column, table.has_types).named(column.name));
  return schema_text(columns);
}
}  // namespace rs::postgres
