#include "codecs/spelling.h"

#include <chrono>
#include <cmath>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "rows/value/times.h"

namespace rs::codecs {
namespace {
constexpr int64_t kDaySeconds = 86'400;

int64_t ticks_of_second(int digits) {
  RS_CHECK(digits == 3 || digits == 6 || digits == 9, "there are three units of time");
  return digits == 3 ? 1'000 : digits == 6 ? 1'000'000 : 1'000'000'000;
}

template <class Real>
void print_shortest(Real number, std::string* out) {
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

void print_scaled(bool negative, std::string_view digits, int scale, std::string* out) {
  RS_CHECK(scale >= 0, "a schema with a negative scale is refused");
  const auto fraction = static_cast<size_t>(scale);
  if (negative) out->push_back('-');
  if (digits.size() <= fraction) out->append(fraction + 1 - digits.size(), '0');
  out->append(digits);
  if (fraction > 0) out->insert(out->size() - fraction, 1, '.');
}

char* put_two_digits(int64_t number, char* to) {
  to[0] = static_cast<char>('0' + number / 10);
  to[1] = static_cast<char>('0' + number % 10);
  return to + 2;
}

// Appends two numbers below 100, each after the separator.
void print_pairs(char separator, int64_t first, int64_t second, std::string* out) {
  char text[] = {separator, 0, 0, separator, 0, 0};
  put_two_digits(second, put_two_digits(first, text + 1) + 1);
  out->append(text, sizeof text);
}
}  // namespace

void print_real(float number, std::string* out) { print_shortest(number, out); }
void print_real(double number, std::string* out) { print_shortest(number, out); }

void print_decimal(int64_t unscaled, int scale, std::string* out) {
  char text[24];
  const auto bits = static_cast<uint64_t>(unscaled);
  print_scaled(unscaled < 0, {text, std::to_chars(text, text + sizeof text, unscaled < 0 ? -bits : bits).ptr}, scale,
               out);
}

void print_long_decimal(std::string_view bytes, int scale, std::string* out) {
  RS_CHECK(bytes.size() <= kLongestDecimalBytes, "the caller limits the length");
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
  print_scaled(negative, digits, scale, out);
}

// The calendar repeats every 400 years, so the standard library's narrow range of years suffices.
void print_day(int64_t days, std::string* out) {
  constexpr int64_t kCycleDays = 146'097;
  const std::chrono::year_month_day day{std::chrono::sys_days(std::chrono::days(days % kCycleDays))};
  const int64_t year = static_cast<int>(day.year()) + days / kCycleDays * 400;
  if (year < 0) out->push_back('-');
  print_integer(std::abs(year), out, 4);
  print_pairs('-', static_cast<unsigned>(day.month()), static_cast<unsigned>(day.day()), out);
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
  RS_CHECK(bytes.size() == 16, "the schema fixes the length of a UUID");
  std::string text = absl::BytesToHexString({bytes.data(), bytes.size()});
  for (const size_t dash : {8, 13, 18, 23}) text.insert(dash, 1, '-');
  absl::StrAppend(out, "\"", text, "\"");
}

void print_blob(std::string_view bytes, std::string* out) {
  absl::StrAppend(out, "\"", absl::Base64Escape({bytes.data(), bytes.size()}), "\"");
}
}  // namespace rs::codecs
