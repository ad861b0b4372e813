#include "format/decimal.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <optional>

#include "base/check.h"

namespace rs::aggregate {
namespace {
using Wide = unsigned __int128;

constexpr std::array<Wide, kMaxDigits + 1> kPowers = [] {
  std::array<Wide, kMaxDigits + 1> powers{};
  powers[0] = 1;
  for (size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
  return powers;
}();
constexpr __int128 kLimit = static_cast<__int128>(kPowers[kMaxDigits]);  // every mantissa is nearer to 0 than this

bool in_range(__int128 mantissa) { return -kLimit < mantissa && mantissa < kLimit; }

bool is_blank(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }
bool is_digit(char c) { return c >= '0' && c <= '9'; }

std::string_view trim(std::string_view text) {
  while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_blank(text.back())) text.remove_suffix(1);
  return text;
}

// The exponent behind an `e`: digits with a sign or without; nothing may follow.
std::optional<int> read_exponent(std::string_view text) {
  if (text.starts_with('+') && text.size() > 1 && is_digit(text[1])) text.remove_prefix(1);
  int exponent = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), exponent);
  if (error == std::errc::invalid_argument || end != text.data() + text.size()) return std::nullopt;
  constexpr int kFarBeyond = 1000;  // 38 digits
  return error == std::errc() ? std::clamp(exponent, -kFarBeyond, kFarBeyond) : kFarBeyond;
}

bool rescale(__int128* mantissa, int digits) {
  return !__builtin_mul_overflow(*mantissa, static_cast<__int128>(kPowers[digits]), mantissa) && in_range(*mantissa);
}

// Writes the digits of `value` so that they end at `end`, with leading zeros up to `at_least`. Returns their start.
char* put_digits(Wide value, int at_least, char* end) {
  RS_CHECK(value < kPowers[kMaxDigits] && at_least <= kMaxDigits + 1, "a mantissa has at most 38 digits");
  char* at = end;
  for (; value > UINT64_MAX; value /= 10) *--at = static_cast<char>('0' + static_cast<int>(value % 10));
  for (auto narrow = static_cast<uint64_t>(value); narrow != 0 || end - at < at_least; narrow /= 10)
    *--at = static_cast<char>('0' + narrow % 10);
  return at;
}

constexpr int kShortDigits = 18;

// Writes the digits in place, because copying a few bytes costs more than computing them. Returns their end.
char* put_short_decimal(uint64_t digits, int scale, char* to) {
  int count = scale + 1;
  while (digits >= static_cast<uint64_t>(kPowers[count])) ++count;
  char* const end = to + count + (scale > 0 ? 1 : 0);
  char* at = end;
  for (int written = 0; written < count; ++written, digits /= 10) {
    if (written == scale && scale > 0) *--at = '.';
    *--at = static_cast<char>('0' + digits % 10);
  }
  return end;
}
}  // namespace

bool is_valid(const Decimal& number) { return in_range(number.mantissa) && number.scale <= kMaxDigits; }

NumberFault parse_decimal(std::string_view text, Decimal* out) {
  text = trim(text);
  if (text.empty()) return NumberFault::kEmpty;
  const bool negative = text.front() == '-';
  if (negative || text.front() == '+') text.remove_prefix(1);

  Wide mantissa = 0;
  int digits = 0, scale = 0;  // digits without leading zeros
  bool any = false, point = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '.' && !point) {
      point = true;
    } else if (is_digit(c)) {
      any = true;
      mantissa = mantissa * 10 + static_cast<unsigned>(c - '0');
      digits += mantissa != 0;
      scale += point;
      if (digits > kMaxDigits || scale > kMaxDigits) return NumberFault::kTooLong;
    } else if (const auto exponent = any && (c | 32) == 'e' ? read_exponent(text.substr(i + 1)) : std::nullopt) {
      scale -= *exponent;
      break;
    } else {
      return NumberFault::kNotANumber;
    }
  }
  if (!any) return NumberFault::kNotANumber;
  if (mantissa == 0) scale = std::clamp(scale, 0, kMaxDigits);
  for (; scale < 0 && digits <= kMaxDigits; ++scale, ++digits) mantissa *= 10;
  if (scale < 0 || scale > kMaxDigits || digits > kMaxDigits) return NumberFault::kTooLong;
  const auto value = static_cast<__int128>(mantissa);
  *out = {negative ? -value : value, static_cast<uint8_t>(scale)};
  return NumberFault::kNone;
}

std::string_view fault_text(NumberFault fault) {
  switch (fault) {
    case NumberFault::kNone:
      return "is a number";
    case NumberFault::kAmbiguous:
      return "is ambiguous: the table does not show whether its decimal mark is the point or the comma";
    case NumberFault::kMissing:
    case NumberFault::kEmpty:
      return "is empty where a number is needed";
    case NumberFault::kNotANumber:
      return "is not a number";
    case NumberFault::kTooLong:
      return "has more than 38 digits";
  }
  RS_CHECK(false, "all faults are listed");
}

bool add_decimal(Decimal* sum, const Decimal& other) {
  RS_CHECK(sum->scale <= kMaxDigits && other.scale <= kMaxDigits, "a scale has a power of ten");
  __int128 a = sum->mantissa, b = other.mantissa;
  const int more = int{other.scale} - int{sum->scale};
  if (more > 0 && !rescale(&a, more)) return false;
  if (more < 0 && !rescale(&b, -more)) return false;
  if (__builtin_add_overflow(a, b, &a) || !in_range(a)) return false;
  *sum = {a, more > 0 ? other.scale : sum->scale};
  return true;
}

Decimal quotient(const Decimal& sum, uint64_t count) {
  RS_CHECK(count > 0 && is_valid(sum), "something was added up");
  constexpr int kMore = 6;
  const Wide size = sum.mantissa < 0 ? -static_cast<Wide>(sum.mantissa) : static_cast<Wide>(sum.mantissa);
  Wide mantissa = size / count, rest = size % count;
  int scale = sum.scale;
  // Digit by digit, as by hand, for as long as a mantissa holds them; one less, since the last may be rounded up.
  while (rest != 0 && scale < sum.scale + kMore && scale < kMaxDigits && mantissa < kPowers[kMaxDigits - 1] - 1) {
    rest *= 10;
    mantissa = mantissa * 10 + rest / count;
    rest %= count;
    ++scale;
  }
  mantissa += 2 * rest >= count;
  for (; scale > sum.scale && mantissa % 10 == 0; --scale) mantissa /= 10;
  const auto value = static_cast<__int128>(mantissa);
  return {sum.mantissa < 0 ? -value : value, static_cast<uint8_t>(scale)};
}

int compare_value(const Decimal& a, const Decimal& b) {
  if (a.scale == b.scale) return a.mantissa < b.mantissa ? -1 : a.mantissa > b.mantissa;
  RS_CHECK(a.scale <= kMaxDigits && b.scale <= kMaxDigits, "a scale has a power of ten");
  // Short mantissas can be brought to one scale without overflow, which spares the divisions.
  if (std::max(a.scale, b.scale) <= 18 && a.mantissa == static_cast<int64_t>(a.mantissa) &&
      b.mantissa == static_cast<int64_t>(b.mantissa)) {
    const __int128 wide_a = a.mantissa * static_cast<__int128>(kPowers[b.scale]);
    const __int128 wide_b = b.mantissa * static_cast<__int128>(kPowers[a.scale]);
    return wide_a < wide_b ? -1 : wide_a > wide_b;
  }
  // Whole parts first, then fractions brought to one scale: both stay below 10^38.
  const auto unit_a = static_cast<__int128>(kPowers[a.scale]), unit_b = static_cast<__int128>(kPowers[b.scale]);
  __int128 left = a.mantissa / unit_a, right = b.mantissa / unit_b;
  if (left == right) {
    const int scale = a.scale > b.scale ? a.scale : b.scale;
    left = a.mantissa % unit_a * static_cast<__int128>(kPowers[scale - a.scale]);
    right = b.mantissa % unit_b * static_cast<__int128>(kPowers[scale - b.scale]);
  }
  return left < right ? -1 : left > right;
}

size_t print_decimal(const Decimal& number, char* to) {
  RS_CHECK(is_valid(number), "made by this file");
  char* at = to;
  if (number.mantissa < 0) *at++ = '-';
  const Wide size = number.mantissa < 0 ? -static_cast<Wide>(number.mantissa) : static_cast<Wide>(number.mantissa);
  if (size < kPowers[kShortDigits] && number.scale < kShortDigits)
    return static_cast<size_t>(put_short_decimal(static_cast<uint64_t>(size), number.scale, at) - to);
  char digits[kMaxDigits + 1];
  char* const end = digits + sizeof digits;
  at = std::copy(put_digits(size, number.scale + 1, end), end - number.scale, at);
  if (number.scale > 0) *at++ = '.';
  return static_cast<size_t>(std::copy(end - number.scale, end, at) - to);
}

std::string to_text(const Decimal& number) {
  char text[kMaxDecimalText];
  return std::string(text, print_decimal(number, text));
}
}  // namespace rs::aggregate
