#include "serve/value_writer.h"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cmath>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "pgwire/replies.h"
#include "rows/value/convert.h"
#include "rows/value/distant_times.h"
#include "rows/value/interval.h"
#include "rows/value/spelling.h"
#include "rows/value/times.h"

namespace rs::serve {
namespace {
using pgwire::put_big_endian;

void put_signed(int64_t number, size_t bytes, std::string* out) {
  put_big_endian(static_cast<uint64_t>(number), bytes, out);
}

// NaN and the infinities may be texts.
std::optional<rows::Value> number_in(const rows::Value& value) {
  if (const std::optional<rows::Value> number = rows::as_number(value); number && !number->is_null()) return number;
  double real = 0;
  if (value.type != rows::Type::kText || !absl::SimpleAtod(std::string(value.text()), &real)) return std::nullopt;
  return rows::Value::of_float(real);
}

const char* name_of_non_finite(double real) { return std::isnan(real) ? "NaN" : real > 0 ? "Infinity" : "-Infinity"; }

template <class Real>
std::string real_text(Real real, std::chars_format format) {
  std::array<char, 400> text;
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), real, format).ptr};
}

// The digits of a binary numeric have the base 10000.
void put_binary_numeric(std::string text, std::string* out) {
  const bool is_negative = text.starts_with('-');
  text.erase(0, is_negative ? 1 : 0);
  const size_t whole = std::min(text.find('.'), text.size()), scale = text.size() - std::min(whole + 1, text.size());
  std::erase(text, '.');
  text.insert(0, (4 - whole % 4) % 4, '0').append((4 - scale % 4) % 4, '0');
  const size_t nonzero = text.find_first_not_of('0'), first = nonzero / 4;
  const size_t count = nonzero == std::string::npos ? 0 : text.find_last_not_of('0') / 4 + 1 - first;
  put_big_endian(count, 2, out);
  put_big_endian(count == 0 ? 0 : (whole + 3) / 4 - 1 - first, 2, out);
  put_big_endian(is_negative && count > 0 ? kNegativeNumeric : 0, 2, out);
  put_big_endian(scale, 2, out);
  for (size_t digit = first; digit < first + count; ++digit) put_signed(std::stoi(text.substr(4 * digit, 4)), 2, out);
}

void put_clock(int64_t micros, std::string* out) {
  const int64_t seconds = micros / rows::kSecondMicros;
  absl::StrAppend(out, absl::Dec(seconds / 3600, absl::kZeroPad2), ":", absl::Dec(seconds / 60 % 60, absl::kZeroPad2),
                  ":", absl::Dec(seconds % 60, absl::kZeroPad2));
  if (micros % rows::kSecondMicros == 0) return;
  absl::StrAppend(out, ".", absl::Dec(micros % rows::kSecondMicros, absl::kZeroPad6));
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
}  // namespace

bool ValueWriter::write(const WireType& type, const rows::Value& value, bool is_binary, std::string* out) {
  is_binary_ = is_binary;
  out_ = out;
  arena_.clear();
  return type.is_array ? write_array(type, value) : write_scalar(type, value);
}

bool ValueWriter::write_scalar(const WireType& type, const rows::Value& value) {
  using enum DataType::Kind;
  const DataType::Kind kind = type.element->kind;
  if (kind == kText || kind == kJson) {
    const size_t begin = out_->size();
    kind == kText ? void(out_->append(rows::to_text(value, &arena_))) : rows::put_json(value, out_);
    has_foreign_letter_ = !to_client(encoding(), begin, out_);
    return !has_foreign_letter_;
  } else if (kind == kBoolean) {
    const rows::Value truth = rows::as_boolean(value).value_or(rows::Value());
    out_->push_back(is_binary_ ? static_cast<char>(truth.is_true()) : truth.is_true() ? 't' : 'f');
    return !truth.is_null();
  } else if (kind == kTime) {
    const rows::Value clock = rows::as_duration(value).value_or(rows::Value());
    is_binary_ ? put_signed(clock.integer, 8, out_) : put_clock(clock.integer, out_);
    return !clock.is_null();
  } else {
    return kind == kDecimal                 ? write_numeric(type.scale, value)
           : kind == kFloat                 ? write_real<float>(value)
           : kind == kDouble                ? write_real<double>(value)
           : kind == kInterval              ? write_interval(value)
           : kind == kUuid || kind == kBlob ? write_bytes(kind == kUuid, value)
           : type.element->category == 'D'  ? write_instant(*type.element, value)
                                            : write_integer(type.element->size, value);
  }
  return true;
}

bool ValueWriter::write_array(const WireType& type, const rows::Value& array) {
  std::vector<rows::Value> elements;
  if (!json_.elements(array, &arena_, &elements)) return false;
  if (is_binary_) {
    put_big_endian(elements.empty() ? 0 : 1, 4, out_);
    put_big_endian(std::ranges::any_of(elements, &rows::Value::is_null) ? 1 : 0, 4, out_);
    put_big_endian(type.element->oid, 4, out_);
    if (!elements.empty()) put_big_endian(elements.size() << 32 | 1, 8, out_);  // Its length, and its first index.
  }
  if (!is_binary_) out_->push_back('{');
  for (const rows::Value& element : elements) {
    out_->append(is_binary_ ? "\xff\xff\xff\xff" : &element == elements.data() ? "" : ",");
    const size_t begin = out_->size();
    if (element.is_null()) {
      out_->append(is_binary_ ? "" : "NULL");
      continue;
    }
    if (!write_scalar(type, element)) return false;
    is_binary_ ? pgwire::fill_in_length(begin - 4, begin, out_) : quote_element(begin, out_);
  }
  if (!is_binary_) out_->push_back('}');
  return true;
}

bool ValueWriter::write_integer(int bytes, const rows::Value& value) {
  const rows::Value number = rows::as_number(value).value_or(rows::Value());
  const int64_t most = INT64_MAX >> (64 - 8 * bytes);
  if (number.type != rows::Type::kInteger || number.integer > most || number.integer < -most - 1) return false;
  is_binary_ ? put_signed(number.integer, static_cast<size_t>(bytes), out_) : absl::StrAppend(out_, number.integer);
  return true;
}

bool ValueWriter::write_numeric(int scale, const rows::Value& value) {
  std::optional<rows::Value> number = number_in(value);
  if (!number) return false;
  const bool is_real = number->type == rows::Type::kFloat;
  if (is_real && !std::isfinite(number->real)) {
    const uint64_t sign = std::isnan(number->real) ? kNanNumeric
                          : number->real > 0       ? kInfiniteNumeric
                                                   : kMinusInfiniteNumeric;
    is_binary_ ? put_big_endian(sign << 16, 8, out_) : absl::StrAppend(out_, name_of_non_finite(number->real));
    return true;
  }
  const bool has_plain_digits =
      is_real && number->size > 0 && number->text().find_first_not_of("-0123456789.") == std::string::npos;
  if (!has_plain_digits) number->data = nullptr;
  std::string text = is_real && !has_plain_digits ? real_text(number->real, std::chars_format::fixed)
                                                  : std::string(rows::to_text(*number, &arena_));
  if (scale > 0 && text.find('.') == std::string::npos) text.push_back('.');
  if (scale > 0) text.resize(std::max(text.size(), text.find('.') + 1 + static_cast<size_t>(scale)), '0');
  is_binary_ ? put_binary_numeric(std::move(text), out_) : absl::StrAppend(out_, text);
  return true;
}

template <class Real>
bool ValueWriter::write_real(const rows::Value& value) {
  const std::optional<rows::Value> number = number_in(value);
  if (!number) return false;
  const auto real = static_cast<Real>(rows::to_double(*number));
  if (is_binary_) {
    put_big_endian(std::bit_cast<std::conditional_t<sizeof real == 4, uint32_t, uint64_t>>(real), sizeof real, out_);
  } else if (!std::isfinite(real)) {
    out_->append(name_of_non_finite(real));
  } else {
    const std::string scientific = real_text(real, std::chars_format::scientific);
    const int exponent = std::stoi(scientific.substr(scientific.find('e') + 1));
    const bool is_short = exponent >= -4 && exponent < std::numeric_limits<Real>::digits10;
    out_->append(is_short ? real_text(real, std::chars_format::fixed) : scientific);
  }
  return true;
}

bool ValueWriter::write_instant(const PostgresType& type, const rows::Value& value) {
  const auto bytes = static_cast<size_t>(type.size);
  const rows::Value time = rows::as_any_time(value).value_or(rows::Value());
  if (rows::is_infinite_time(time)) {
    const int64_t most = INT64_MAX >> (64 - 8 * bytes);
    is_binary_ ? put_signed(time.integer < 0 ? -most - 1 : most, bytes, out_)
               : void(out_->append(rows::to_text(time, &arena_)));
    return true;
  }
  if (time.is_null()) return false;
  const bool is_date = type.kind == DataType::Kind::kDate, has_zone = type.kind == DataType::Kind::kTimestampUtc;
  if (is_binary_) {
    const int64_t micros = time.integer - kPostgresEpochDays * rows::kDayMicros;
    put_signed(is_date ? rows::floor_divide(micros, rows::kDayMicros) : micros, bytes, out_);
    return true;
  }
  const int64_t offset = has_zone ? settings_.zone().seconds_at(time.integer) : 0,
                wall = time.integer + offset * rows::kSecondMicros;
  const absl::CivilDay day = rows::day_of(wall);  // PostgreSQL has no year 0, and calls it 1 BC.
  absl::StrAppend(out_, absl::Dec(day.year() > 0 ? day.year() : 1 - day.year(), absl::kZeroPad4), "-",
                  absl::Dec(day.month(), absl::kZeroPad2), "-", absl::Dec(day.day(), absl::kZeroPad2));
  if (!is_date) put_clock(wall - rows::floor_to(wall, rows::kDayMicros), &out_->append(" "));
  if (has_zone) {
    out_->push_back(offset < 0 ? '-' : '+');
    put_clock(std::abs(offset) * rows::kSecondMicros, out_);
    out_->resize(out_->size() - (offset % 3600 == 0 ? 6 : offset % 60 == 0 ? 3 : 0));
  }
  if (day.year() <= 0) out_->append(" BC");
  return true;
}

bool ValueWriter::write_interval(const rows::Value& value) {
  const std::optional<rows::CalendarInterval> span = rows::as_calendar_interval(value);
  if (!span) return false;
  if (is_binary_) {
    put_signed(span->micros, 8, out_);
    put_signed(span->days, 4, out_);
    put_signed(span->months, 4, out_);
    return true;
  }
  const char* before = "";  // A part after a negative one has a sign.
  const std::pair<int64_t, const char*> parts[] = {
      {span->months / 12, " year"}, {span->months % 12, " mon"}, {span->days, " day"}};
  for (const auto& [count, unit] : parts) {
    if (count == 0) continue;
    absl::StrAppend(out_, count < 0 && *before != '\0' ? " " : before, count, unit, count == 1 ? "" : "s");
    before = count < 0 ? " +" : " ";
  }
  if (span->micros == 0 && *before != '\0') return true;
  out_->append(span->micros >= 0 ? before : *before == '\0' ? "-" : " -");
  put_clock(std::abs(span->micros), out_);
  return true;
}

// The rows hold bytes in base64. Without has_binary_blobs, a text that was cast to bytes is kept as it is.
bool ValueWriter::write_bytes(bool is_uuid, const rows::Value& value) {
  std::string text(rows::to_text(value, &arena_)), bytes;
  if (is_uuid) {
    absl::AsciiStrToLower(&text);
    const std::string digits = absl::StrReplaceAll(text, {{"-", ""}});
    out_->append(is_binary_ ? absl::HexStringToBytes(digits) : text);
    return digits.size() == 32 && digits.find_first_not_of("0123456789abcdef") == std::string::npos;
  }
  if (!absl::Base64Unescape(text, &bytes)) bytes = std::move(text);
  out_->append(is_binary_ ? bytes : "\\x" + absl::BytesToHexString(bytes));
  return true;
}
}  // namespace rs::serve
