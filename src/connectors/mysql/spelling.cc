#include "connectors/mysql/spelling.h"

#include <charconv>
#include <chrono>
#include <cstring>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace rs::mysql {
namespace {
template <class Number>
Number number_in(std::string_view text) {
  Number number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

template <class Number>
void put_shortest(Number value, std::string* out) {
  char text[32];
  out->append(text, std::to_chars(text, std::end(text), value).ptr);
}

bool has_real_date(std::string_view text) {
  if (text.size() < 10) return false;
  const std::chrono::year_month_day date{std::chrono::year(number_in<int>(text.substr(0, 4))),
                                         std::chrono::month(number_in<unsigned>(text.substr(5, 2))),
                                         std::chrono::day(number_in<unsigned>(text.substr(8, 2)))};
  return date.ok() && !text.starts_with("0000");
}

std::string_view without_empty_fraction(std::string_view text) {
  if (!text.contains('.')) return text;
  text = text.substr(0, text.find_last_not_of('0') + 1);
  return text.substr(0, text.size() - (text.ends_with('.') ? 1 : 0));
}

// A column with ZEROFILL is printed with leading zeros.
std::string_view without_zero_fill(std::string_view text) {
  while (text.size() > 1 && text[0] == '0' && text[1] != '.') text.remove_prefix(1);
  return text;
}

Cell spell_bytes(std::string_view bytes, std::string* buffer) {
  return cell_of(buffer->assign("\\x").append(absl::BytesToHexString({bytes.data(), bytes.size()})));
}

Cell spell_vector(std::string_view bytes, std::string* buffer) {
  buffer->assign("{");
  for (float value = 0; bytes.size() >= sizeof value; bytes.remove_prefix(sizeof value)) {
    std::memcpy(&value, bytes.data(), sizeof value);
    if (buffer->size() > 1) buffer->push_back(',');
    if (value - value == 0)
      put_shortest(value, buffer);
    else
      buffer->append(value > 0 ? "Infinity" : value < 0 ? "-Infinity" : "NaN");
  }
  return cell_of(buffer->append("}"));
}
}  // namespace

Cell spell_float(float value, std::string* buffer) {
  put_shortest(value, &buffer->erase());
  return cell_of(*buffer);
}

Cell spell_double(double value, std::string* buffer) {
  put_shortest(value, &buffer->erase());
  return cell_of(*buffer);
}

Cell spell_bits(const SourceColumn& column, uint64_t bits, std::string* buffer) {
  if (column.base_type == kBoolType) return cell_of(bits != 0 ? "t" : "f");
  buffer->clear();
  for (int32_t bit = std::min(column.modifier, 64); bit-- > 0;) buffer->push_back((bits >> bit & 1) != 0 ? '1' : '0');
  return cell_of(*buffer);
}

Cell spell_printed(const SourceColumn& column, std::string_view text, std::string* buffer) {
  switch (column.base_type) {
    case kInt16Type:
    case kInt32Type:
    case kInt64Type:
    case kDecimalType:
      return cell_of(without_zero_fill(text));
    case kFloatType:
      return spell_float(static_cast<float>(number_in<double>(text)), buffer);
    case kDoubleType:
      return spell_double(number_in<double>(text), buffer);
    case kBoolType:
    case kBitsType:
      return spell_bits(column, number_in<uint64_t>(text), buffer);
    case kBytesType:
      return spell_bytes(text, buffer);
    case kFloatListType:
      return spell_vector(text, buffer);
    case kIntervalType:
      return cell_of(without_empty_fraction(text));
    case kDateType:
    case kTimestampType:
      return has_real_date(text) ? cell_of(without_empty_fraction(text)) : Cell();
    case kTimestampUtcType:
      return has_real_date(text) ? cell_of(buffer->assign(without_empty_fraction(text)).append("+00")) : Cell();
    default:
      return cell_of(text);
  }
}

// The server prints only six digits of a FLOAT, and rounds a DOUBLE that has a scale.
std::string selected(const SourceColumn& column) {
  const std::string name = quoted_name(column.name);
  if (column.base_type == kFloatType || column.base_type == kDoubleType) return "CAST(" + name + " AS DOUBLE)";
  return column.base_type == kBoolType || column.base_type == kBitsType ? name + " + 0" : name;
}

std::string quoted_name(std::string_view name) {
  return "`" + absl::StrReplaceAll(std::string(name), {{"`", "``"}}) + "`";
}

std::string quoted_table(const postgres::TableName& table) {
  return quoted_name(table.schema) + "." + quoted_name(table.name);
}

std::string text_literal(std::string_view text) {
  return absl::StrCat("_utf8mb4 X'", absl::BytesToHexString({text.data(), text.size()}), "'");
}

// The server would compare a number with a text as two doubles.
std::string key_literal(const SourceColumn& column, const std::string& text) {
  const uint32_t type = column.base_type;
  const bool is_number = type == kInt16Type || type == kInt32Type || type == kInt64Type || type == kDecimalType;
  if (is_number && text.find_first_not_of("-.0123456789") == std::string::npos) return text;
  if (type == kBytesType && text.starts_with("\\x") &&
      text.find_first_not_of("0123456789abcdef", 2) == std::string::npos)
    return "X'" + text.substr(2) + "'";
  return text_literal(type == kTimestampUtcType ? text.substr(0, text.find('+')) : text);
}
}  // namespace rs::mysql
