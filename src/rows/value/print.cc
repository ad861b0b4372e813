// Values as text and as JSON.
#include <algorithm>
#include <cmath>
#include <cstring>
#include <string>

#include "base/check.h"
#include "rows/value/characters.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"
#include "rows/value/times.h"

namespace rs::rows {
namespace {
constexpr size_t kMaxCanonicalText = std::max(kMaxNumberText, kMaxTimeText);

char* print_canonical(const Value& value, char* to) {
  if (value.is_number()) return print_number(value, to);
  if (value.type == Type::kTime) return print_time(value.integer, to);
  RS_CHECK(value.type == Type::kDuration, "the other types need no printing");
  return print_duration(value.integer, to);
}

bool is_json_number(std::string_view text) {
  Cursor in(text);
  const auto take_digits = [&] {
    const bool any = is_ascii_digit(in.peek());
    while (is_ascii_digit(in.peek())) in.take_bytes(1);
    return any;
  };
  in.take('-');
  if (!in.take('0') && !take_digits()) return false;
  if (in.take('.') && !take_digits()) return false;
  if (!in.take('e') && !in.take('E')) return in.done();
  if (!in.take('+')) in.take('-');
  return take_digits() && in.done();
}

// True if none of the eight bytes is a control character, a quote, a backslash or outside ASCII.
bool is_plain_word(const char* at) {
  constexpr uint64_t kOnes = 0x0101010101010101;
  uint64_t word = 0;
  std::memcpy(&word, at, sizeof word);
  const uint64_t borrows = (word - kOnes * 0x20) | ((word ^ kOnes * '"') - kOnes) | ((word ^ kOnes * '\\') - kOnes);
  return ((borrows | word) & kOnes * 0x80) == 0;
}

void put_json_escape(unsigned char byte, std::string* out) {
  constexpr std::string_view kEscaped = "\"\\\n\r\t\b\f", kLetters = "\"\\nrtbf", kHex = "0123456789abcdef";
  const size_t known = kEscaped.find(static_cast<char>(byte));
  if (byte >= 0x80)
    out->append("\ufffd");
  else if (known != kEscaped.npos)
    out->append({'\\', kLetters[known]});
  else
    out->append({'\\', 'u', '0', '0', kHex[byte >> 4], kHex[byte & 15]});
}

void put_quoted(std::string_view text, bool is_cell, std::string* out) {
  out->push_back('"');
  size_t written = 0;
  for (size_t at = 0; at < text.size();) {
    const auto byte = static_cast<unsigned char>(text[at]);
    size_t plain = byte >= 0x20 && byte != '"' && byte != '\\' ? 1 : 0;
    if (byte >= 0x80)
      plain = valid_character_bytes(text.substr(at));
    else if (text.size() - at >= 8 && is_plain_word(text.data() + at))
      plain = 8;
    at += plain;
    if (plain > 0) continue;
    out->append(text.substr(written, at - written));
    put_json_escape(is_cell && byte == kCellBreak ? '\n' : byte, out);
    written = ++at;
  }
  out->append(text.substr(written)).push_back('"');
}

// Where a point may separate thousands, 1.234 is not the number that JSON would read.
bool reads_as_in_json(const Value& value) {
  const bool point_is_mark = value.mark == DecimalMark::kPlain || value.mark == DecimalMark::kPoint;
  return is_json_number(value.text()) && (point_is_mark || value.text().find('.') == std::string_view::npos);
}

void put_json_number(const Value& number, std::string* out) {
  Value again;
  if (number.data != nullptr && reads_as_in_json(number)) {
    out->append(number.text());
  } else if (number.data != nullptr &&
             parse_number(Value::of_cell(number.text(), number.mark), &again) != aggregate::NumberFault::kNone) {
    put_quoted(number.text(), false, out);  // An amount keeps its unit.
  } else if (number.type == Type::kFloat && !std::isfinite(number.real)) {
    out->append("null");
  } else {
    char text[kMaxNumberText];
    out->append(text, print_number(number, text));
  }
}

void put_json_cell(const Value& cell, std::string* out) {
  Value number;
  const bool has_mark = (cell.mark == DecimalMark::kComma || cell.mark == DecimalMark::kAuto) &&
                        cell.text().find_first_of(".,") != std::string_view::npos;
  if (cell.size == 0)
    out->append("null");
  else if (reads_as_in_json(cell))
    out->append(cell.text());
  else if (has_mark && (cell.mark == DecimalMark::kComma || is_json_number(cell.text())) &&
           parse_number(cell, &number) == aggregate::NumberFault::kNone)
    put_json_number(without_spelling(number), out);
  else
    put_quoted(cell.text(), true, out);
}
}  // namespace

std::string_view to_text(const Value& value, Arena* arena) {
  if (value.is_null()) return "";
  if (value.data != nullptr) return value.text();
  if (value.type >= Type::kText) return "";
  if (value.type == Type::kBoolean) return value.integer != 0 ? "true" : "false";
  return arena->commit(print_canonical(value, arena->reserve(kMaxCanonicalText)));
}

void put_json_string(std::string_view text, std::string* out) { put_quoted(text, false, out); }

void put_json(const Value& value, std::string* out) {
  if (value.is_number()) return put_json_number(value, out);
  if (value.type == Type::kCell) return put_json_cell(value, out);
  if (value.is_null()) {
    out->append("null");
  } else if (value.type == Type::kBoolean) {
    out->append(value.integer != 0 ? "true" : "false");
  } else if (value.type == Type::kJson) {
    out->append(value.text());
  } else if (value.type == Type::kText || value.data != nullptr) {
    put_quoted(value.text(), false, out);
  } else {
    char text[kMaxCanonicalText];
    out->append(1, '"').append(text, print_canonical(value, text)).push_back('"');
  }
}
}  // namespace rs::rows
