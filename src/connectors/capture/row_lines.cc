#include "connectors/capture/row_lines.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "connectors/postgres/described_rows.h"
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

void put_key_part(std::string_view text, std::string* key) {
  for (const char c : text) {
    if (c == ',' || c == '\\') key->push_back('\\');
    key->push_back(c);
  }
}
}  // namespace

// A numeric without a precision, or with one that a decimal cannot have, is `numeric`. Earlier jobs take it for `any`.
DataType type_of_column(const SourceColumn& column, bool has_types) {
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

DataType row_type_of(const SourceTable& table) {
  DataType columns{.kind = DataType::Kind::kStruct};
  for (const SourceColumn& column : table.columns)
    columns.children.push_back(type_of_column(column, table.has_types).named(column.name));
  return columns;
}

void put_cell(const SourceTable& table, size_t column, const Cell& cell, std::string* out) {
  const SourceColumn& definition = table.columns[column];
  if (cell.kind != Cell::Kind::kText)
    out->append("null");
  else if (definition.element_type != 0)
    put_array_cell(definition, cell.text, out);
  else if (table.has_types)
    put_typed_cell(kind_of_type(definition.base_type), cell.text, out);
  else
    put_cell_value(kind_of_type(definition.base_type), cell.text, out);
}

std::vector<std::string> put_strict_cell(const SourceTable& table, size_t column, const Cell& cell, std::string* out) {
  using Kind = DataType::Kind;
  const size_t begin = out->size();
  put_cell(table, column, cell, out);
  const SourceColumn& definition = table.columns[column];
  const Kind kind = kind_of_type(definition.element_type != 0 ? definition.element_type : definition.base_type);
  const bool is_number = kind == Kind::kFloat || kind == Kind::kDouble || kind == Kind::kDecimal;
  if (is_number && (*out)[begin] != '"' && out->find_first_of("NI", begin) != std::string::npos)
    out->replace(
        begin, std::string::npos,
        absl::StrReplaceAll(out->substr(begin),
                            {{"NaN", R"("NaN")"}, {"Infinity", R"("Infinity")"}, {"-Infinity", R"("-Infinity")"}}));
  if (kind != Kind::kJson || out->find(kJsonNull, begin) == std::string::npos) return {};
  if (definition.element_type == 0) return {""};
  std::vector<std::string> paths;
  std::string_view rest = cell.text;
  for (size_t index = 0; rest.size() > 1; ++index) {
    rest.remove_prefix(1);
    if (absl::StripAsciiWhitespace(take_array_element(definition.delimiter, &rest)) == "null")
      paths.push_back(absl::StrCat("[", index, "]"));
  }
  return paths;
}

std::vector<std::optional<std::string>> array_elements(std::string_view text, char delimiter) {
  std::vector<std::optional<std::string>> elements;
  text.remove_prefix(std::min(text.find('{'), text.size()));
  while (!text.empty()) {
    const char first = text[0];
    if (first == '{' || first == '}' || first == delimiter) {
      text.remove_prefix(1);
      continue;
    }
    std::string element = take_array_element(delimiter, &text);
    elements.push_back(first != '"' && element == "NULL" ? std::nullopt : std::optional(std::move(element)));
  }
  return elements;
}

bool put_flat_cell(const SourceTable& table, size_t column, const Cell& cell, std::string* out) {
  const SourceColumn& definition = table.columns[column];
  if (cell.kind != Cell::Kind::kText || definition.element_type == 0 ||
      (!cell.text.starts_with('[') && !cell.text.starts_with("{{"))) {
    put_cell(table, column, cell, out);
    return true;
  }
  out->push_back('[');
  for (bool is_first = true;
       const std::optional<std::string>& element : array_elements(cell.text, definition.delimiter)) {
    if (!std::exchange(is_first, false)) out->push_back(',');
    element ? put_typed_cell(kind_of_type(definition.element_type), *element, out) : void(out->append("null"));
  }
  out->push_back(']');
  return false;
}

void put_row_object(const SourceTable& table, const Cells& row, std::string* out) {
  RS_CHECK(row.size() == table.columns.size() && !row.empty(), "the row has a cell for each column");
  for (size_t i = 0; i < row.size(); ++i) {
    out->push_back(i == 0 ? '{' : ',');
    rows::put_json_string(table.columns[i].name, out);
    out->push_back(':');
    put_cell(table, i, row[i], out);
  }
  out->push_back('}');
}

void put_row_line(const SourceTable& table, const Cells& row, std::string* out) {
  put_row_object(table, row, &out->append("{\"value\":"));
  out->append("}\n");
}

RowLines::RowLines(SourceTable table, std::string member, bool shares_input, bool has_json_texts)
    : table_(std::move(table)), member_(std::move(member)), has_json_texts_(has_json_texts) {
  if (shares_input) put_key_part(table_.name.name, &key_prefix_);
  if (shares_input) key_prefix_.push_back(',');
  for (const SourceColumn& column : table_.columns) {
    std::string& name = names_.emplace_back(names_.empty() && member_.empty() ? "" : ",");
    rows::put_json_string(column.name, &name);
    name.push_back(':');
  }
}

// A row without a key is identified by all its values.
void RowLines::put_key(const Cells& row, std::string* out) {
  RS_CHECK(row.size() == table_.columns.size(), "the row has a cell for each column");
  key_.assign(key_prefix_);
  const size_t parts = table_.key.empty() ? row.size() : table_.key.size();
  for (size_t part = 0; part < parts; ++part) {
    const Cell& cell = row[table_.key.empty() ? part : table_.key[part]];
    if (part > 0) key_.push_back(',');
    cell.kind == Cell::Kind::kText ? put_key_part(cell.text, &key_) : void(key_.append("\\N"));
  }
  rows::put_json_string(key_, &out->append("{\"key\":"));
}

void RowLines::put_value(const Cells& row, std::string* out) const {
  out->append(",\"value\":{").append(member_);
  for (size_t i = 0; i < row.size(); ++i) {
    out->append(names_[i]);
    const bool is_text =
        has_json_texts_ && row[i].kind == Cell::Kind::kText && table_.columns[i].value_type() == kJsonOid;
    is_text ? rows::put_json_string(row[i].text, out) : put_cell(table_, i, row[i], out);
  }
  out->push_back('}');
}

void RowLines::put_row(const Cells& row, std::string* out) {
  put_key(row, out);
  put_value(row, out);
  bool keeps_value = false;
  for (size_t i = 0; i < row.size(); ++i)
    if (row[i].kind == Cell::Kind::kUnchanged)
      rows::put_json_string(table_.columns[i].name,
                            &out->append(std::exchange(keeps_value, true) ? "," : ",\"kept\":["));
  out->append(keeps_value ? "]}\n" : table_.key.empty() ? ",\"copies\":1}\n" : "}\n");
}

void RowLines::put_deletion(const Cells& row, std::string* out) {
  put_key(row, out);
  if (table_.key.empty()) put_value(row, out);
  out->append(table_.key.empty() ? ",\"copies\":-1}\n" : ",\"value\":null}\n");
}

// No key of a row ends with a single backslash.
void RowLines::put_table_mark(std::string* out) const {
  rows::put_json_string(key_prefix_ + "\\", &out->append("{\"key\":"));
  out->append(",\"value\":{").append(member_).append("}}\n");
}

// The mark of the table stays as it is, because a new one would empty the copy.
void RowLines::put_extension_mark(std::string* out) const {
  rows::put_json_string(key_prefix_ + "\\+", &out->append("{\"key\":"));
  out->append(",\"value\":{").append(as_extension(member_)).append("}}\n");
}
}  // namespace rs::postgres
