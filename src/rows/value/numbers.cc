#include "rows/value/numbers.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/charconv.h"
#include "base/check.h"
#include "format/table/cell_number.h"
#include "rows/value/convert.h"
#include "rows/value/cursor.h"
#include "rows/value/short_number.h"

namespace rs::rows {
namespace {
using aggregate::NumberFault;

constexpr std::array<__int128, aggregate::kMaxDigits + 1> kPowersOfTen = [] {
  std::array<__int128, aggregate::kMaxDigits + 1> powers{1};
  for (size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
  return powers;
}();

// Only the spellings of common programs count, so that a name such as Nan remains a word.
bool parse_non_finite(std::string_view text, Value* number) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  const double infinity = std::numeric_limits<double>::infinity();
  if (text == "NaN" || text == "nan")
    *number = Value::of_float(std::numeric_limits<double>::quiet_NaN());
  else if (text == "Infinity" || text == "Inf" || text == "inf")
    *number = Value::of_float(negative ? -infinity : infinity);
  else
    return false;
  return true;
}

// A number beyond the range of a double becomes infinite. One that is too small keeps its sign and stays nonzero.
NumberFault parse_long_number(std::string_view text, DecimalMark mark, Value* number) {
  std::string plain(text.substr(text.starts_with('+') ? 1 : 0));
  if (mark == DecimalMark::kComma) std::ranges::replace(plain, ',', '.');
  double real = 0;
  const absl::from_chars_result read = absl::from_chars(plain.data(), plain.data() + plain.size(), real);
  if (read.ec == std::errc::invalid_argument || read.ptr != plain.data() + plain.size())
    return NumberFault::kNotANumber;
  using Limits = std::numeric_limits<double>;
  if (read.ec == std::errc::result_out_of_range)
    real = std::copysign(std::abs(real) > 1 ? Limits::infinity() : Limits::denorm_min(), real);
  *number = Value::of_float(real);
  return NumberFault::kNone;
}

NumberFault parse_other_number(std::string_view text, bool is_cell, DecimalMark mark, Value* number) {
  while (!text.empty() && absl::ascii_isspace(static_cast<unsigned char>(text.front()))) text.remove_prefix(1);
  while (!text.empty() && absl::ascii_isspace(static_cast<unsigned char>(text.back()))) text.remove_suffix(1);
  if (parse_non_finite(text, number)) return NumberFault::kNone;
  if (is_missing_text(text)) return NumberFault::kMissing;
  RS_CHECK(!text.empty(), "the empty text is missing");
  if (is_ascii_letter(text.front())) return NumberFault::kNotANumber;
  aggregate::Decimal decimal;
  const NumberFault fault =
      is_cell ? parse_cell_number(text, mark, &decimal) : aggregate::parse_decimal(text, &decimal);
  if (fault == NumberFault::kTooLong) return parse_long_number(text, mark, number);
  *number = exact_value(decimal);
  return fault == NumberFault::kEmpty ? NumberFault::kNotANumber : fault;
}

char* print_float(double real, char* to) {
  if (std::isnan(real)) return std::ranges::copy(std::string_view("nan"), to).out;
  const double size = std::abs(real);
  const bool fixed = size == 0 || (size >= 1e-4 && size < 1e16);
  const std::to_chars_result printed = std::to_chars(to, to + kMaxNumberText - 2, real,
                                                     fixed ? std::chars_format::fixed : std::chars_format::scientific);
  RS_CHECK(printed.ec == std::errc(), "a double has at most 17 digits");
  if (!fixed || std::find(to, printed.ptr, '.') != printed.ptr) return printed.ptr;
  return std::ranges::copy(std::string_view(".0"), printed.ptr).out;
}
}  // namespace

__int128 power_of_ten(int exponent) {
  RS_CHECK(exponent >= 0 && exponent <= aggregate::kMaxDigits, "the power fits 128 bits");
  return kPowersOfTen[static_cast<size_t>(exponent)];
}

NumberFault parse_number(const Value& text, Value* number) {
  const bool is_cell = text.type == Type::kCell || text.mark != DecimalMark::kPlain;
  const DecimalMark mark = is_cell ? text.mark : DecimalMark::kPlain;
  const NumberFault fault = parse_short_number(text.text(), mark, number)
                                ? NumberFault::kNone
                                : parse_other_number(text.text(), is_cell, mark, number);
  number->mark = mark;
  number->data = text.data;
  number->size = text.size;
  return fault;
}

std::optional<Value> as_number(const Value& value) {
  if (value.is_number() || value.is_null()) return value;
  if (value.type != Type::kText && value.type != Type::kCell) return std::nullopt;
  Value number;
  const NumberFault fault = parse_number(value, &number);
  if (fault == NumberFault::kNone) return number;
  return fault == NumberFault::kMissing ? std::optional(Value()) : std::nullopt;
}

double to_double(const Value& number) {
  if (number.type == Type::kInteger) return static_cast<double>(number.integer);
  if (number.type == Type::kFloat) return number.real;
  RS_CHECK(number.type == Type::kDecimal, "the caller has converted the value to a number");
  // Both operands are exact here, so the division rounds correctly.
  constexpr int64_t kLargestExact = int64_t{1} << 53;
  if (number.scale <= 18 && number.mantissa > -kLargestExact && number.mantissa < kLargestExact) {
    return static_cast<double>(static_cast<int64_t>(number.mantissa)) /
           static_cast<double>(static_cast<int64_t>(kPowersOfTen[number.scale]));
  }
  char text[aggregate::kMaxDecimalText];
  double real = 0;
  absl::from_chars(text, text + aggregate::print_decimal(number.decimal(), text), real);
  return real;
}

int compare_numbers(const Value& a, const Value& b) {
  if (a.type == Type::kInteger && b.type == Type::kInteger) return (a.integer > b.integer) - (a.integer < b.integer);
  if (a.type != Type::kFloat && b.type != Type::kFloat) return aggregate::compare_value(to_decimal(a), to_decimal(b));
  const double left = to_double(a), right = to_double(b);
  if (std::isnan(left) || std::isnan(right)) return int{std::isnan(left)} - int{std::isnan(right)};
  return (left > right) - (left < right);
}

Value multiply_numbers(const Value& a, const Value& b) {
  RS_CHECK(a.is_number() && b.is_number(), "the caller has converted both");
  if (a.type != Type::kFloat && b.type != Type::kFloat) {
    const aggregate::Decimal left = to_decimal(a), right = to_decimal(b);
    aggregate::Decimal product{0, static_cast<uint8_t>(left.scale + right.scale)};
    if (!__builtin_mul_overflow(left.mantissa, right.mantissa, &product.mantissa) && aggregate::is_valid(product))
      return exact_value(product);
  }
  return Value::of_float(to_double(a) * to_double(b));
}

char* print_number(const Value& number, char* to) {
  if (number.type == Type::kInteger) return std::to_chars(to, to + kMaxNumberText, number.integer).ptr;
  if (number.type == Type::kFloat) return print_float(number.real, to);
  RS_CHECK(number.type == Type::kDecimal, "there are three types of number");
  return to + aggregate::print_decimal(number.decimal(), to);
}
}  // namespace rs::rows
