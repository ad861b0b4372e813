#include "codecs/parquet/print_value.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "format/json/scanner.h"
#include "format/json/text.h"
#include "rows/value/convert.h"
#include "rows/value/times.h"

namespace rs::codecs {
namespace {
constexpr int64_t kDaySeconds = 86'400;

int64_t ticks_of_second(int digits) {
  RS_CHECK(digits == 3 || digits == 6 || digits == 9, "Parquet has three units of time");
  return digits == 3 ? 1'000 : digits == 6 ? 1'000'000 : 1'000'000'000;
}

template <class Integer>
void print_integer(Integer number, std::string* out, ptrdiff_t width = 0) {
  char text[24];
  char* const end = std::to_chars(text, text + sizeof text, number).ptr;
  if (end - text < width) out->append(static_cast<size_t>(width - (end - text)), '0');
  out->append(text, end);
}

template <class Real>
void print_real(Real number, std::string* out) {
  if (!std::isfinite(number)) {
    out->append(std::isnan(number) ? "NaN" : number < 0 ? "-Infinity" : "Infinity");
    return;
  }
  char text[64];
  const bool is_moderate = number == 0 || (std::abs(number) >= 1e-5 && std::abs(number) < 1e15);
  const auto format = is_moderate ? std::chars_format::fixed : std::chars_format::scientific;
  const std::string_view digits(text, std::to_chars(text, text + sizeof text, number, format).ptr);
  out->append(digits).append(is_moderate && digits.find('.') == digits.npos ? ".0" : "");
}

float half_float(std::string_view bytes) {
  const auto bits = ByteReader(bytes).fixed<uint16_t>();
  const int exponent = bits >> 10 & 31, fraction = bits & 1023;
  const float size = exponent == 31  ? (fraction == 0 ? INFINITY : NAN)
                     : exponent == 0 ? std::ldexp(static_cast<float>(fraction), -24)
                                     : std::ldexp(static_cast<float>(fraction + 1024), exponent - 25);
  return bits >> 15 != 0 ? -size : size;
}

void print_decimal(bool negative, std::string digits, int scale, std::string* out) {
  RS_CHECK(scale >= 0, "the library refuses a negative scale");
  const auto fraction = static_cast<size_t>(scale);
  if (digits.size() <= fraction) digits.insert(0, fraction + 1 - digits.size(), '0');
  if (fraction > 0) digits.insert(digits.size() - fraction, 1, '.');
  out->append(negative ? "-" : "").append(digits);
}

// `bytes` is a big-endian number of any length in two's complement.
void print_long_decimal(std::string_view bytes, int scale, std::string* out) {
  constexpr uint32_t kBase = 1'000'000'000;
  const bool negative = !bytes.empty() && (bytes[0] & 0x80) != 0;
  std::vector<uint32_t> limbs = {0};  // The least significant comes first.
  const auto multiply_add = [&limbs](uint64_t factor, uint64_t carry) {
    for (uint32_t& limb : limbs) {
      carry += limb * factor;
      limb = static_cast<uint32_t>(carry % kBase);
      carry /= kBase;
    }
    if (carry > 0) limbs.push_back(static_cast<uint32_t>(carry));
  };
  for (const char byte : bytes) multiply_add(256, static_cast<uint8_t>(negative ? ~byte : byte));
  if (negative) multiply_add(1, 1);
  std::string digits;
  for (auto limb = limbs.rbegin(); limb != limbs.rend(); ++limb) print_integer(*limb, &digits, digits.empty() ? 0 : 9);
  print_decimal(negative, std::move(digits), scale, out);
}

void print_day(int64_t days, std::string* out) {
  const absl::CivilDay day = absl::CivilDay(1970, 1, 1) + days;
  if (day.year() < 0) out->push_back('-');
  print_integer(std::abs(day.year()), out, 4);
  print_integer(day.month(), &out->append(1, '-'), 2);
  print_integer(day.day(), &out->append(1, '-'), 2);
}

// The fraction has 3, 6 or 9 digits, as many as it needs.
void print_fraction(int64_t fraction, int digits, std::string* out) {
  if (fraction == 0) return;
  for (; fraction % 1000 == 0; digits -= 3) fraction /= 1000;
  print_integer(fraction, &out->append(1, '.'), digits);
}

void print_clock(int64_t ticks, int digits, std::string* out) {
  const int64_t unit = ticks_of_second(digits), seconds = ticks / unit;
  print_integer(seconds / 3600, out, 2);
  print_integer(seconds / 60 % 60, &out->append(1, ':'), 2);
  print_integer(seconds % 60, &out->append(1, ':'), 2);
  print_fraction(ticks % unit, digits, out);
}

void print_instant(int64_t days, int64_t ticks, int digits, std::string* out) {
  const int64_t day = kDaySeconds * ticks_of_second(digits);
  print_day(days + rows::floor_divide(ticks, day), out);
  print_clock((ticks % day + day) % day, digits, &out->append(1, 'T'));
}

// DuckDB writes the largest number of the physical type for an infinite date or time.
void print_temporal(const SchemaNode& leaf, int64_t ticks, std::string* out) {
  const int64_t infinite = leaf.physical == Physical::kInt32 ? INT32_MAX : INT64_MAX;
  out->push_back('"');
  if (ticks == infinite || ticks == -infinite) {
    out->append(ticks < 0 ? "-infinity" : "infinity");
  } else {
    if (leaf.logical == Logical::kDate) print_day(ticks, out);
    if (leaf.logical == Logical::kTime) print_clock(ticks, leaf.scale, out);
    if (leaf.logical == Logical::kTimestamp) print_instant(0, ticks, leaf.scale, out);
    if (leaf.is_utc) out->push_back('Z');
  }
  out->push_back('"');
}

void print_int96(std::string_view bytes, std::string* out) {
  constexpr int64_t kJulianDayOf1970 = 2'440'588;
  ByteReader in(bytes);
  const auto nanos = in.fixed<int64_t>();
  print_instant(in.fixed<int32_t>() - kJulianDayOf1970, nanos, 9, &out->append(1, '"'));
  out->push_back('"');
}

void print_interval(std::string_view bytes, std::string* out) {
  ByteReader in(bytes);
  const auto months = in.fixed<uint32_t>(), days = in.fixed<uint32_t>(), millis = in.fixed<uint32_t>();
  out->append("\"P");
  if (months > 0) absl::StrAppend(out, months, "M");
  if (days > 0) absl::StrAppend(out, days, "D");
  absl::StrAppend(out, "T", millis / 1000);
  print_fraction(millis % 1000, 3, out);
  out->append("S\"");
}

void print_uuid(std::string_view bytes, std::string* out) {
  RS_CHECK(bytes.size() == 16, "the library checks the length of a UUID");
  std::string text = absl::BytesToHexString({bytes.data(), bytes.size()});
  for (const size_t dash : {8, 13, 18, 23}) text.insert(dash, 1, '-');
  absl::StrAppend(out, "\"", text, "\"");
}

void print_json(std::string_view text, std::string* out) {
  static JsonScanner scanner({});
  if (!scanner.scan(text)) return rows::put_json_string(text, out);
  put_strict_json(scanner.whole().in(text), out);
}

void print_bytes(const SchemaNode& leaf, std::string_view bytes, std::string* out) {
  constexpr size_t kLongestDecimalBytes = 64;  // The digits of a longer one would take quadratic time.
  if (leaf.logical == Logical::kText) return rows::put_json_string(bytes, out);
  if (leaf.logical == Logical::kJson) return print_json(bytes, out);
  if (leaf.logical == Logical::kUuid) return print_uuid(bytes, out);
  if (leaf.logical == Logical::kInterval) return print_interval(bytes, out);
  if (leaf.logical == Logical::kFloat16) return print_real(half_float(bytes), out);
  if (leaf.logical == Logical::kDecimal && bytes.size() <= kLongestDecimalBytes)
    return print_long_decimal(bytes, leaf.scale, out);
  if (leaf.physical == Physical::kInt96) return print_int96(bytes, out);
  absl::StrAppend(out, "\"", absl::Base64Escape({bytes.data(), bytes.size()}), "\"");
}

void print_whole(const SchemaNode& leaf, int64_t number, std::string* out) {
  const auto bits = static_cast<uint64_t>(number);
  if (leaf.logical == Logical::kDecimal)
    return print_decimal(number < 0, absl::StrCat(number < 0 ? -bits : bits), leaf.scale, out);
  if (leaf.logical == Logical::kDate || leaf.logical == Logical::kTime || leaf.logical == Logical::kTimestamp)
    return print_temporal(leaf, number, out);
  if (!leaf.is_unsigned) return print_integer(number, out);
  print_integer(leaf.physical == Physical::kInt32 ? static_cast<uint32_t>(bits) : bits, out);
}
}  // namespace

void print_value(const SchemaNode& leaf, const ColumnBatch& batch, size_t value, std::string* out) {
  RS_CHECK(leaf.physical != Physical::kGroup, "only a leaf has values");
  switch (leaf.physical) {
    case Physical::kBoolean:
      out->append(batch.integers[value] != 0 ? "true" : "false");
      return;
    case Physical::kInt32:
    case Physical::kInt64:
      return print_whole(leaf, batch.integers[value], out);
    case Physical::kFloat:
      return print_real(static_cast<float>(batch.reals[value]), out);
    case Physical::kDouble:
      return print_real(batch.reals[value], out);
    default:
      return print_bytes(leaf, batch.bytes_at(value), out);
  }
}
}  // namespace rs::codecs
