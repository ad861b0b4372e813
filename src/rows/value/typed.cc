// The form in which values are stored in plans and logs. Null is the empty text. Any other value starts with a letter
// for its type, and a digit for its DecimalMark unless that is kPlain, followed by a colon:
//
//   b:1   i:-5   d:1.50   f:3.2e-120   t:MICROS   u:MICROS   s:TEXT   c:TEXT   c2:TEXT   j:JSON
//
// A spelling that is not the canonical text follows after a space: `i:5 +5`. One that is the canonical text is marked
// by an equals sign in place of the colon. In texts, \t, \n, \r and \\ stand for those characters.
#include <algorithm>
#include <charconv>
#include <string>

#include "absl/strings/charconv.h"
#include "base/check.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"
#include "rows/value/times.h"

namespace rs::rows {
namespace {
constexpr std::string_view kTypeLetters = " bidftuscj";
constexpr std::string_view kEscapedBytes = "\t\n\r\\", kEscapeLetters = "tnr\\";

void put_escaped(std::string_view text, std::string* out) {
  size_t written = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    if (static_cast<unsigned char>(text[at]) > '\r' && text[at] != '\\') continue;
    const size_t which = kEscapedBytes.find(text[at]);
    if (which == kEscapedBytes.npos) continue;
    out->append(text.substr(written, at - written)).append({'\\', kEscapeLetters[which]});
    written = at + 1;
  }
  out->append(text.substr(written));
}

std::optional<std::string_view> read_escaped(std::string_view text, Arena* arena) {
  if (text.find('\\') == text.npos) return text;
  char* to = arena->reserve(text.size());
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '\\') {
      *to++ = text[at];
      continue;
    }
    const size_t which = ++at < text.size() ? kEscapeLetters.find(text[at]) : text.npos;
    if (which == text.npos) return std::nullopt;
    *to++ = kEscapedBytes[which];
  }
  return arena->commit(to);
}

bool read_payload(std::string_view text, Value* value) {
  const char* const end = text.data() + text.size();
  if (value->type == Type::kDecimal) {
    aggregate::Decimal decimal;
    if (aggregate::parse_decimal(text, &decimal) != aggregate::NumberFault::kNone) return false;
    *value = Value::of_decimal(decimal);
    return true;
  }
  if (value->type == Type::kFloat) {
    const absl::from_chars_result read = absl::from_chars(text.data(), end, value->real);
    return read.ec != std::errc::invalid_argument && read.ptr == end;
  }
  const std::from_chars_result read = std::from_chars(text.data(), end, value->integer);
  if (read.ec != std::errc() || read.ptr != end) return false;
  if (value->type == Type::kBoolean) return value->integer == 0 || value->integer == 1;
  return value->type != Type::kTime || is_valid_time(value->integer);
}
}  // namespace

void put_typed(const Value& value, std::string* out) {
  if (value.is_null()) return;
  RS_CHECK(static_cast<size_t>(value.type) < kTypeLetters.size(), "each type has a letter");
  out->push_back(kTypeLetters[static_cast<size_t>(value.type)]);
  if (value.mark != DecimalMark::kPlain) out->push_back(static_cast<char>('0' + static_cast<int>(value.mark)));
  if (value.type >= Type::kText) {
    out->push_back(':');
    return put_escaped(value.text(), out);
  }
  char text[kMaxNumberText];
  const std::string_view payload(text,
                                 print_number(value.is_number() ? value : Value::of_integer(value.integer), text));
  const bool is_spelling = value.data != nullptr && value.text() == payload;
  out->append(1, is_spelling ? '=' : ':').append(payload);
  if (value.data == nullptr || is_spelling) return;
  out->push_back(' ');
  put_escaped(value.text(), out);
}

std::optional<Value> read_typed(std::string_view text, Arena* arena) {
  if (text.empty()) return Value();
  Cursor in(text);
  const size_t type = kTypeLetters.find(in.take_bytes(1)[0], 1);
  int mark = static_cast<int>(DecimalMark::kPlain);
  in.take_digits(1, 1, &mark);
  const bool is_spelling = in.take('=');
  if (type == text.npos || mark > static_cast<int>(DecimalMark::kPlain) || (!is_spelling && !in.take(':')))
    return std::nullopt;
  Value value = Value::of(static_cast<Type>(type), 0);
  if (value.type < Type::kText) {
    const std::string_view payload = in.take_bytes(std::min(in.rest().find(' '), in.rest().size()));
    if (!read_payload(payload, &value)) return std::nullopt;
    if (is_spelling) value = value.spelled(payload);
  }
  value.mark = static_cast<DecimalMark>(mark);
  if (value.type < Type::kText && !in.take(' ')) return value;
  const std::optional<std::string_view> spelling = read_escaped(in.rest(), arena);
  return spelling ? std::optional(value.spelled(*spelling)) : std::nullopt;
}
}  // namespace rs::rows
