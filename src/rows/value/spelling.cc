#include "rows/value/spelling.h"

#include <algorithm>
#include <array>
#include <bit>
#include <chrono>
#include <cmath>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "rows/value/times.h"

namespace rs {
namespace {
// For each number below 1000: its three digits in the low bytes, and the count of its leading zeros in the highest.
constexpr std::array<uint32_t, 1000> kDigitGroups = [] {
  std::array<uint32_t, 1000> groups = {};
  for (uint32_t n = 0; n < groups.size(); ++n)
    groups[n] = 0x303030 | n / 100 | n / 10 % 10 << 8 | n % 10 << 16 | ((n < 100) + (n < 10)) << 24;
  return groups;
}();

inline char* spell_group(uint64_t number, char* to, uint32_t skipped_digits = 0) {
  const uint32_t text = kDigitGroups[number] >> 8 * skipped_digits;
  std::memcpy(to, &text, sizeof text);
  return to + 3 - skipped_digits;
}

inline char* spell_first_group(uint64_t number, char* to) {
  return spell_group(number, to, kDigitGroups[number] >> 24);
}

char* spell_millions(uint64_t number, char* to);

[[gnu::always_inline]] inline char* spell_unsigned(uint64_t number, char* to) {
  if (number < 1000) return spell_first_group(number, to);
  if (number < 1'000'000) return spell_group(number % 1000, spell_first_group(number / 1000, to));
  return spell_millions(number, to);
}

[[gnu::noinline]] char* spell_millions(uint64_t number, char* to) {
  const auto low = static_cast<uint32_t>(number % 1'000'000);
  return spell_group(low % 1000, spell_group(low / 1000, spell_unsigned(number / 1'000'000, to)));
}

constexpr std::array<uint64_t, kShortDecimalScale + 1> kSpelledPowers = [] {
  std::array<uint64_t, kShortDecimalScale + 1> powers = {1};
  for (size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
  return powers;
}();

char* spell_any_padded(int64_t number, int width, char* to) {
  char text[kSpellingBytes];
  char* const end = spell_integer(number, text);
  return std::copy(text, end, std::fill_n(to, width - (end - text), '0'));
}

[[gnu::always_inline]] inline char* spell_padded(int64_t number, int width, char* to) {
  const auto bits = static_cast<uint64_t>(number);
  if (width > 6 || bits >= kSpelledPowers[width]) return spell_any_padded(number, width, to);
  return width <= 3 ? spell_group(bits, to, 3 - width)
                    : spell_group(bits % 1000, spell_group(bits / 1000, to, 6 - width));
}

[[gnu::always_inline]] inline char* spell_after(char separator, int64_t number, int width, char* to) {
  *to = separator;
  return spell_padded(number, width, to + 1);
}

// The divisors are constants, which is much faster than one division by a variable.
std::pair<int64_t, int64_t> seconds_and_fraction(int64_t ticks, int digits) {
  if (digits == 3) return {ticks / 1'000, ticks % 1'000};
  if (digits == 6) return {ticks / 1'000'000, ticks % 1'000'000};
  RS_CHECK(digits == 9, "there are three units of time");
  return {ticks / 1'000'000'000, ticks % 1'000'000'000};
}

char* spell_seconds(int64_t seconds, char* to) {
  to = spell_padded(seconds / 3600, 2, to);
  to = spell_after(':', seconds / 60 % 60, 2, to);
  return spell_after(':', seconds % 60, 2, to);
}

template <class Real>
char* spell_shortest(Real number, char* to) {
  if (!std::isfinite(number))
    return std::ranges::copy(std::string_view(std::isnan(number) ? "NaN"
                                              : number < 0       ? "-Infinity"
                                                                 : "Infinity"),
                             to)
        .out;
  const bool is_moderate = number == 0 || (std::abs(number) >= 1e-5 && std::abs(number) < 1e15);
  const auto format = is_moderate ? std::chars_format::fixed : std::chars_format::scientific;
  const auto [end, error] = std::to_chars(to, to + kSpellingBytes - 2, number, format);
  RS_CHECK(error == std::errc(), "the buffer holds every number");
  return is_moderate && std::find(to, end, '.') == end ? std::copy_n(".0", 2, end) : end;
}

void print_scaled(bool negative, std::string_view digits, int scale, std::string* out) {
  RS_CHECK(scale >= 0, "a schema with a negative scale is refused");
  const auto fraction = static_cast<size_t>(scale);
  if (negative) out->push_back('-');
  if (digits.size() <= fraction) out->append(fraction + 1 - digits.size(), '0');
  out->append(digits);
  if (fraction > 0) out->insert(out->size() - fraction, 1, '.');
}

template <class Spell>
void print_spelled(std::string* out, Spell spell) {
  char text[kSpellingBytes];
  out->append(text, static_cast<size_t>(spell(text) - text));
}
}  // namespace

char* spell_integer(int64_t number, char* to) {
  const auto bits = static_cast<uint64_t>(number);
  *to = '-';
  return spell_unsigned(number < 0 ? -bits : bits, to + (number < 0));
}

char* spell_real(float number, char* to) { return spell_shortest(number, to); }

// No two decimals of at most 15 digits round to the same double. If a count of millionths gives the number, its digits
// are therefore the shortest ones.
char* spell_real(double number, char* to) {
  const double size = std::abs(number);
  if (!(size >= 1e-5 && size < 1e9)) return spell_shortest(number, to);
  const auto millionths = static_cast<int64_t>(size * 1e6 + 0.5);
  if (static_cast<double>(millionths) / 1e6 != size) return spell_shortest(number, to);
  *to = '-';
  to = spell_unsigned(static_cast<uint64_t>(millionths) / 1'000'000, to + (number < 0));
  *to = '.';
  const auto fraction = static_cast<uint32_t>(millionths % 1'000'000);
  const uint64_t digits = (kDigitGroups[fraction / 1000] & 0xffffff) | uint64_t{kDigitGroups[fraction % 1000]} << 24;
  std::memcpy(to + 1, &digits, sizeof digits);
  return to + 9 - std::countl_zero((digits & 0x0f0f0f0f0f0f) | 1) / 8;  // This drops the trailing zeros.
}

char* spell_decimal(int64_t unscaled, int scale, char* to) {
  RS_CHECK(scale >= 0 && scale <= kShortDecimalScale, "the power of ten fits into 64 bits");
  const uint64_t size = unscaled < 0 ? -static_cast<uint64_t>(unscaled) : static_cast<uint64_t>(unscaled);
  const uint64_t whole = scale == 2 ? size / 100 : size / kSpelledPowers[scale];
  *to = '-';
  to = spell_unsigned(whole, to + (unscaled < 0));
  return scale == 0 ? to : spell_after('.', static_cast<int64_t>(size - whole * kSpelledPowers[scale]), scale, to);
}

// The calendar repeats every 400 years, so the standard library's narrow range of years suffices.
char* spell_day(int64_t days, char* to) {
  constexpr int64_t kCycleDays = 146'097;
  const std::chrono::year_month_day day{std::chrono::sys_days(std::chrono::days(days % kCycleDays))};
  const int64_t year = static_cast<int>(day.year()) + days / kCycleDays * 400;
  *to = '-';
  to = spell_padded(std::abs(year), 4, to + (year < 0));
  to = spell_after('-', static_cast<unsigned>(day.month()), 2, to);
  return spell_after('-', static_cast<unsigned>(day.day()), 2, to);
}

// The fraction has 3, 6 or 9 digits, as many as it needs.
char* spell_fraction(int64_t fraction, int digits, char* to) {
  if (fraction == 0) return to;
  for (; fraction % 1000 == 0; digits -= 3) fraction /= 1000;
  RS_CHECK(digits > 0, "a fraction is less than a second");
  return spell_after('.', fraction, digits, to);
}

char* spell_clock(int64_t ticks, int digits, char* to) {
  const auto [seconds, fraction] = seconds_and_fraction(ticks, digits);
  return spell_fraction(fraction, digits, spell_seconds(seconds, to));
}

char* spell_instant(int64_t days, int64_t ticks, int digits, char* to) {
  constexpr int64_t kDaySeconds = 86'400;
  auto [seconds, fraction] = seconds_and_fraction(ticks, digits);
  if (fraction < 0) {
    --seconds;
    fraction += static_cast<int64_t>(kSpelledPowers[digits]);
  }
  const int64_t more_days = rows::floor_divide(seconds, kDaySeconds);
  to = spell_day(days + more_days, to);
  *to = 'T';
  return spell_fraction(fraction, digits, spell_seconds(seconds - more_days * kDaySeconds, to + 1));
}

char* spell_truth(int64_t truth, char* to) {
  return std::ranges::copy(std::string_view(truth != 0 ? "true" : "false"), to).out;
}

char* spell_midnight(int64_t micros, char* to) { return spell_day(micros / rows::kDayMicros, to); }

char* spell_uuid(std::string_view bytes, char* to) {
  RS_CHECK(bytes.size() == 16, "the schema fixes the length of a UUID");
  *to++ = '"';
  for (size_t i = 0; i < bytes.size(); ++i) {
    if (i >= 4 && i <= 10 && i % 2 == 0) *to++ = '-';
    for (const int shift : {4, 0}) *to++ = "0123456789abcdef"[bytes[i] >> shift & 15];
  }
  *to = '"';
  return to + 1;
}

char* spell_blob(std::string_view bytes, char* to) {
  static constexpr char kAlphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  const auto byte = [bytes](size_t at) { return at < bytes.size() ? static_cast<uint8_t>(bytes[at]) : 0; };
  *to++ = '"';
  for (size_t at = 0; at < bytes.size(); at += 3) {
    const int bits = byte(at) << 16 | byte(at + 1) << 8 | byte(at + 2);
    *to++ = kAlphabet[bits >> 18];
    *to++ = kAlphabet[bits >> 12 & 63];
    *to++ = at + 1 < bytes.size() ? kAlphabet[bits >> 6 & 63] : '=';
    *to++ = at + 2 < bytes.size() ? kAlphabet[bits & 63] : '=';
  }
  *to = '"';
  return to + 1;
}

void print_real(float number, std::string* out) {
  print_spelled(out, [=](char* to) { return spell_real(number, to); });
}
void print_real(double number, std::string* out) {
  print_spelled(out, [=](char* to) { return spell_real(number, to); });
}
void print_day(int64_t days, std::string* out) {
  print_spelled(out, [=](char* to) { return spell_day(days, to); });
}
void print_fraction(int64_t fraction, int digits, std::string* out) {
  print_spelled(out, [=](char* to) { return spell_fraction(fraction, digits, to); });
}
void print_clock(int64_t ticks, int digits, std::string* out) {
  print_spelled(out, [=](char* to) { return spell_clock(ticks, digits, to); });
}
void print_instant(int64_t days, int64_t ticks, int digits, std::string* out) {
  print_spelled(out, [=](char* to) { return spell_instant(days, ticks, digits, to); });
}
void print_uuid(std::string_view bytes, std::string* out) {
  print_spelled(out, [=](char* to) { return spell_uuid(bytes, to); });
}

void print_decimal(int64_t unscaled, int scale, std::string* out) {
  if (scale <= kShortDecimalScale)
    return print_spelled(out, [=](char* to) { return spell_decimal(unscaled, scale, to); });
  char text[kSpellingBytes];
  print_scaled(unscaled < 0, {text + (unscaled < 0), spell_integer(unscaled, text)}, scale, out);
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

void print_blob(std::string_view bytes, std::string* out) {
  const size_t begin = out->size();
  out->resize(begin + spelled_blob_bytes(bytes.size()));
  const char* const end = spell_blob(bytes, out->data() + begin);
  RS_CHECK(end == out->data() + out->size(), "the length of Base64 is known");
}
}  // namespace rs
