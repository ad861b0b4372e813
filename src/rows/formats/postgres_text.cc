#include "rows/formats/postgres_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "re2/re2.h"
#include "rows/formats/jsonb.h"
#include "rows/value/convert.h"
#include "rows/value/distant_times.h"
#include "rows/value/interval.h"
#include "rows/value/numbers.h"
#include "rows/value/times.h"

namespace rs::rows {
namespace {
const char* name_of_non_finite(double real) { return std::isnan(real) ? "NaN" : real > 0 ? "Infinity" : "-Infinity"; }

template <class Real>
std::string text_of_real(Real real, std::chars_format format) {
  std::array<char, 400> text;
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), real, format).ptr};
}

void put_postgres_clock(int64_t micros, std::string* out) {
  const int64_t seconds = micros / kSecondMicros;
  absl::StrAppend(out, absl::Dec(seconds / 3600, absl::kZeroPad2), ":", absl::Dec(seconds / 60 % 60, absl::kZeroPad2),
                  ":", absl::Dec(seconds % 60, absl::kZeroPad2));
  if (micros % kSecondMicros == 0) return;
  absl::StrAppend(out, ".", absl::Dec(micros % kSecondMicros, absl::kZeroPad6));
  out->resize(out->find_last_not_of('0') + 1);
}

void quote_element(size_t begin, std::string* out) {
  const std::string text = out->substr(begin);
  if (!text.empty() && text.find_first_of("{},\"\\ \t\n\r\v\f") == std::string::npos &&
      !absl::EqualsIgnoreCase(text, "null"))
    return;
  out->resize(begin);
  absl::StrAppend(out, "\"", absl::StrReplaceAll(text, {{"\\", "\\\\"}, {"\"", "\\\""}}), "\"");
}

bool put_numeric(int scale, const Value& value, Arena* arena, std::string* out) {
  std::optional<Value> number = postgres_number(value);
  if (!number) return false;
  const bool is_real = number->type == Type::kFloat;
  const bool has_plain_digits =
      is_real && number->size > 0 && number->text().find_first_not_of("-0123456789.") == std::string::npos;
  if (is_real && !has_plain_digits && !std::isfinite(number->real))
    return out->append(name_of_non_finite(number->real)), true;
  if (!has_plain_digits) number->data = nullptr;
  std::string text = is_real && !has_plain_digits ? text_of_real(number->real, std::chars_format::fixed)
                                                  : std::string(to_text(*number, arena));
  if (scale > 0 && text.find('.') == std::string::npos) text.push_back('.');
  if (scale > 0) text.resize(std::max(text.size(), text.find('.') + 1 + static_cast<size_t>(scale)), '0');
  out->append(text);
  return true;
}

bool fits_double(const Value& number) {
  const __int128 limit = power_of_ten(std::numeric_limits<double>::digits10);
  return number.type == Type::kDecimal && number.mantissa < limit && number.mantissa > -limit;
}

template <class Real>
bool put_real(const Value& value, std::string* out) {
  const std::optional<Value> number = postgres_number(value);
  if (!number) return false;
  const auto real = static_cast<Real>(signed_double(*number));
  if (!std::isfinite(real)) return out->append(name_of_non_finite(real)), true;
  const std::string scientific = text_of_real(real, std::chars_format::scientific);
  const int exponent = std::stoi(scientific.substr(scientific.find('e') + 1));
  const bool is_short = exponent >= -4 && exponent < std::numeric_limits<Real>::digits10;
  out->append(is_short ? text_of_real(real, std::chars_format::fixed) : scientific);
  return true;
}

bool put_whole_number(DataType::Kind kind, const Value& value, std::string* out) {
  Value number = as_number(value).value_or(Value());
  if (!number.is_null() && number.type != Type::kInteger) {  // A column of scripts may hold a whole numeric or double.
    const Value whole = Value::of_integer(std::llrint(to_double(number)));
    if (compare_numbers(whole, number) == 0) number = whole;
  }
  const int64_t most = kind == DataType::Kind::kInt16   ? INT16_MAX
                       : kind == DataType::Kind::kInt32 ? INT32_MAX
                                                        : INT64_MAX;
  absl::StrAppend(out, number.integer);
  return number.type == Type::kInteger && number.integer <= most && number.integer >= -most - 1;
}

bool put_instant(const DataType& type, const Value& value, const ZoneOffsets& zone, std::string* out) {
  const Value time = as_any_time(value).value_or(Value());
  if (is_infinite_time(time)) return out->append(time.integer < 0 ? "-infinity" : "infinity"), true;
  if (time.is_null()) return false;
  const int64_t offset = type.has_zone() ? zone.seconds_at(time.integer) : 0,
                wall = time.integer + offset * kSecondMicros;
  const absl::CivilDay day = day_of(wall);  // PostgreSQL has no year 0, and calls it 1 BC.
  absl::StrAppend(out, absl::Dec(day.year() > 0 ? day.year() : 1 - day.year(), absl::kZeroPad4), "-",
                  absl::Dec(day.month(), absl::kZeroPad2), "-", absl::Dec(day.day(), absl::kZeroPad2));
  if (type.is_timestamp()) put_postgres_clock(wall - floor_to(wall, kDayMicros), &out->append(" "));
  if (type.has_zone()) {
    out->push_back(offset < 0 ? '-' : '+');
    put_postgres_clock(std::abs(offset) * kSecondMicros, out);
    out->resize(out->size() - (offset % 3600 == 0 ? 6 : offset % 60 == 0 ? 3 : 0));
  }
  if (day.year() <= 0) out->append(" BC");
  return true;
}

bool put_postgres_interval(const Value& value, std::string* out) {
  const std::optional<CalendarInterval> span = as_calendar_interval(value);
  if (!span) return false;
  const char* before = "";  // A part after a negative one has a sign.
  const std::pair<int64_t, const char*> parts[] = {
      {span->months / 12, " year"}, {span->months % 12, " mon"}, {span->days, " day"}};
  for (const auto& [count, unit] : parts) {
    if (count == 0) continue;
    absl::StrAppend(out, count < 0 && *before != '\0' ? " " : before, count, unit, count == 1 ? "" : "s");
    before = count < 0 ? " +" : " ";
  }
  if (span->micros == 0 && *before != '\0') return true;
  out->append(span->micros >= 0 ? before : *before == '\0' ? "-" : " -");
  put_postgres_clock(std::abs(span->micros), out);
  return true;
}
}  // namespace

bool PostgresText::put(const PostgresForm& form, const Value& value, const ZoneOffsets& zone, std::string* out) {
  arena_.clear();
  return form.is_array ? put_array(form, value, zone, out) : put_scalar(form, value, zone, out);
}

bool PostgresText::put_scalar(const PostgresForm& form, const Value& value, const ZoneOffsets& zone, std::string* out) {
  using enum DataType::Kind;
  const DataType type{form.kind};
  if (form.kind == kDecimal || form.kind == kUint64 || form.kind == kInt128)
    return put_numeric(form.scale, value, &arena_, out);
  if (type.is_integer()) return put_whole_number(form.kind, value, out);
  if (form.kind == kDouble && form.scale > 0 && fits_double(value)) return put_numeric(0, value, &arena_, out);
  if (type.is_floating()) return form.kind == kFloat ? put_real<float>(value, out) : put_real<double>(value, out);
  if (type.is_timestamp() || form.kind == kDate) return put_instant(type, value, zone, out);
  if (type.is_interval()) return put_postgres_interval(value, out);
  if (form.kind == kBoolean) {
    const Value truth = as_boolean(value).value_or(Value());
    out->push_back(truth.is_true() ? 't' : 'f');
    return !truth.is_null();
  }
  if (form.kind == kTime || form.kind == kTimeNanos) {
    const Value clock = as_duration(value).value_or(Value());
    put_postgres_clock(clock.integer, out);
    return !clock.is_null();
  }
  if (form.is_jsonb) {
    const std::optional<Jsonb> tree = Jsonb::of(value, &json_, &arena_);
    if (tree) tree->print(out);
    return tree.has_value();
  }
  if (form.kind == kJson) return put_json(value.is_null() ? Value() : value, out), true;
  if (form.kind == kBlob) return absl::StrAppend(out, "\\x", absl::BytesToHexString(bytes_of_blob(value))), true;
  const std::string_view text = to_text(value, &arena_);
  if (form.kind != kUuid) return out->append(text), true;
  const std::string lower = absl::AsciiStrToLower(std::string(text)), digits = absl::StrReplaceAll(lower, {{"-", ""}});
  out->append(lower);
  return digits.size() == 32 && digits.find_first_not_of("0123456789abcdef") == std::string::npos;
}

// An inner list is a further dimension.
bool PostgresText::put_array(const PostgresForm& form, const Value& array, const ZoneOffsets& zone, std::string* out) {
  std::vector<Value> elements;
  if (!json_.elements(array, &arena_, &elements)) return false;
  out->push_back('{');
  for (const Value& element : elements) {
    const size_t begin = out->append(&element == elements.data() ? "" : ",").size();
    if (is_sql_null(element)) {
      out->append("NULL");
    } else if (element.type == Type::kJson && form.kind != DataType::Kind::kJson && element.text().starts_with('[')) {
      if (!put_array(form, element, zone, out)) return false;
    } else {
      if (!put_scalar(form, element, zone, out)) return false;
      quote_element(begin, out);
    }
  }
  out->push_back('}');
  return true;
}

std::optional<Value> postgres_number(const Value& value) {
  if (const std::optional<Value> number = as_number(value); number && !number->is_null()) return number;
  double real = 0;
  if (value.type != Type::kText || !absl::SimpleAtod(std::string(value.text()), &real)) return std::nullopt;
  return Value::of_float(real);
}

double signed_double(const Value& number) {
  const double real = to_double(number);
  return real == 0 && number.text().starts_with('-') ? -0.0 : real;
}

// The rows hold bytes in Base64. Without has_binary_blobs, a text that was cast to bytes is kept as it is.
std::string bytes_of_blob(const Value& value) {
  Arena arena;
  std::string text(to_text(value, &arena)), bytes;
  return absl::Base64Unescape(text, &bytes) ? bytes : text;
}

std::optional<ArrayElements> read_postgres_array(std::string_view text) {
  if (!text.starts_with('{') || !text.ends_with('}')) return std::nullopt;
  ArrayElements elements;
  std::string element;
  bool is_in_quotes = false, has_quotes = false;
  for (size_t at = 1; at < text.size() && text.size() > 2; ++at) {
    const char c = text[at];
    if (c == '\\' && at + 2 < text.size()) {
      element.push_back(text[++at]);
    } else if (c == '"') {
      if (!std::exchange(has_quotes, true)) element.clear();
      is_in_quotes = !is_in_quotes;
    } else if (is_in_quotes || (c != ',' && c != '{' && c != '}')) {
      if (is_in_quotes || !has_quotes) element.push_back(c);
    } else if (c == ',' || at + 1 == text.size()) {
      if (!has_quotes) absl::StripAsciiWhitespace(&element);
      const bool is_null = !std::exchange(has_quotes, false) && absl::EqualsIgnoreCase(element, "null");
      elements.push_back(is_null ? std::nullopt : std::optional(element));
      element.clear();
    } else {
      return std::nullopt;
    }
  }
  return is_in_quotes ? std::nullopt : std::optional(std::move(elements));
}

std::string readable_time_text(std::string_view text, bool drops_zone) {
  static const RE2 kParts(R"((?i)\s*(?:(\d{4,}-\d\d?-\d\d?)[T ]*)?(\d\d?:\d\d(?::\d\d(?:\.\d+)?)?)?\s*)"
                          R"((Z|UTC|GMT|[-+]\d\d?(?::?\d\d){0,2})?\s*)");
  std::string day, clock, zone;
  if (absl::EqualsIgnoreCase(std::string(text), "epoch"))
    return drops_zone ? "1970-01-01 00:00:00" : "1970-01-01 00:00:00Z";
  if (!RE2::FullMatch(std::string(text), kParts, &day, &clock, &zone) || zone.empty()) return std::string(text);
  if (zone.size() == 2) zone.insert(1, "0");
  if (clock.empty() && !drops_zone) clock = "00:00:00";
  return absl::StrCat(day, day.empty() || clock.empty() ? "" : " ", clock, drops_zone ? "" : zone);
}
}  // namespace rs::rows
