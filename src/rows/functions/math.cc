// Functions of numbers.
#include <algorithm>
#include <cmath>

#include "rows/functions/entries.h"
#include "rows/functions/groups.h"
#include "rows/functions/row_kernel.h"
#include "rows/value/distant_times.h"
#include "rows/value/numbers.h"
#include "rows/value/reading.h"

namespace rs::rows {
namespace {
// The product of a float and a power of ten can be a half although the exact product is not. With kIsExact, the float
// that stands for 17.45, and lies just below it, is rounded to 17.4, as DuckDB and Python do.
template <bool kIsExact>
Value round_number(Operands& in) {
  const int64_t places = in.size() > 1 ? std::clamp<int64_t>(in.integer(1), -400, 400) : 0;
  if (in[0].type != Type::kFloat) return round_exact(in[0], places);
  const double real = in[0].real, unit = std::pow(10.0, static_cast<double>(std::abs(places)));
  const double scaled = places < 0 ? real / unit : real * unit, whole = std::trunc(scaled);
  const bool is_false_half = kIsExact && places > 0 && std::abs(scaled - whole) == 0.5 &&
                             std::fma(std::abs(real), unit, -std::abs(scaled)) < 0;
  const double rounded = places < 0 ? std::round(scaled) * unit : (is_false_half ? whole : std::round(scaled)) / unit;
  if (std::isfinite(rounded)) return Value::of_float(rounded);
  return Value::of_float(places < 0 && std::isfinite(real) ? 0 : real);
}

// Rounds down if kDirection is negative, up if it is positive, and otherwise toward zero.
template <int kDirection>
Value whole_number(Operands& in) {
  if (in[0].type == Type::kFloat) {
    const double real = in[0].real;
    return Value::of_float(kDirection < 0 ? std::floor(real) : (kDirection > 0 ? std::ceil(real) : std::trunc(real)));
  }
  const aggregate::Decimal exact = to_decimal(in[0]);
  const __int128 unit = power_of_ten(exact.scale);
  return exact_value({exact.mantissa / unit + (exact.mantissa % unit * kDirection > 0 ? kDirection : 0), 0});
}

Value sign_of_number(Operands& in) {
  const double real = to_double(in[0]);
  return Value::of_integer((real > 0) - (real < 0));
}

Value square_root(Operands& in) { return Value::of_float(std::sqrt(to_double(in[0]))); }
Value exponential(Operands& in) { return Value::of_float(std::exp(to_double(in[0]))); }
Value natural_logarithm(Operands& in) { return Value::of_float(std::log(to_double(in[0]))); }
Value binary_logarithm(Operands& in) { return Value::of_float(std::log2(to_double(in[0]))); }
Value logarithm(Operands& in) {
  const double first = std::log10(to_double(in[0]));
  return Value::of_float(in.size() == 1 ? first : std::log10(to_double(in[1])) / first);
}
Value raise_to_power(Operands& in) { return Value::of_float(std::pow(to_double(in[0]), to_double(in[1]))); }
Value test_nan(Operands& in) { return Value::of_boolean(std::isnan(to_double(in[0]))); }
Value test_finite(Operands& in) {
  const std::optional<double> number = number_or_time(in);
  return number ? Value::of_boolean(std::isfinite(*number)) : Value();
}

Value number_in_amount(Operands& in) {
  const Reading amount = read_value(in[0]);
  if (amount.kind == Reading::Kind::kNumber) return without_spelling(amount.value);
  if (amount.is_text() && is_missing_text(in.text(0))) return {};
  if (amount.kind == Reading::Kind::kAmbiguousNumber) return in.refuse(0, why_unordered(in[0], in[0]));
  return in.refuse(0,
                   {"is not an amount", "an amount looks like $95.00, 12% or 1.5GB; for a duration use epoch(COLUMN)"});
}

constexpr Function kMathFunctions[] = {
    original({Topic::kNumbers, "round(x[, places])", "number[, integer] -> number", "x rounded half away from zero",
              "round(2.567, 1)"},
             by_row<round_number<false>, Need::kNumber, Need::kInteger>),
    {"round_double", 2, 2, {}, {}, by_row<round_number<true>, Need::kNumber, Need::kInteger>, &Rules::has_column_types},
    original({Topic::kNumbers, "floor(x)", "number -> number", "x rounded down", "floor(2.7)"},
             by_row<whole_number<-1>, Need::kNumber>),
    original({Topic::kNumbers, "ceil(x)", "number -> number", "x rounded up", "ceil(2.1)"},
             by_row<whole_number<1>, Need::kNumber>),
    {"ceiling", 1, 1, {}, {}, by_row<whole_number<1>, Need::kNumber>},
    original({Topic::kNumbers, "trunc(x)", "number -> number", "x rounded toward zero", "trunc(-2.7)"},
             by_row<whole_number<0>, Need::kNumber>),
    original({Topic::kNumbers, "sign(x)", "number -> tinyint", "-1, 0 or 1", "sign(-4)"},
             by_row<sign_of_number, Need::kNumber>, Type::kInteger),
    original({Topic::kNumbers, "sqrt(x)", "number -> double", "the square root", "sqrt(16)"},
             by_row<square_root, Need::kNumber>),
    original({Topic::kNumbers, "pow(x, y)", "number, number -> double", "x to the power of y", "pow(2, 10)"},
             by_row<raise_to_power, Need::kNumber>),
    {"power", 2, 2, {}, Type::kFloat, by_row<raise_to_power, Need::kNumber>},
    original({Topic::kNumbers, "exp(x)", "number -> double", "e to the power of x", "exp(0)"},
             by_row<exponential, Need::kNumber>),
    original({Topic::kNumbers, "ln(x)", "number -> double", "the natural logarithm", "ln(1)"},
             by_row<natural_logarithm, Need::kNumber>),
    original({Topic::kNumbers, "log10(x)", "number -> double", "the logarithm to base 10", "log10(1000)"},
             by_row<logarithm, Need::kNumber>),
    original({Topic::kNumbers, "log2(x)", "number -> double", "the logarithm to base 2", "log2(8)"},
             by_row<binary_logarithm, Need::kNumber>),
    {"log", 1, 2, {}, Type::kFloat, by_row<logarithm, Need::kNumber>},
    original({Topic::kNumbers, "isnan(x)", "number -> boolean", "true for NaN", "isnan(1.5)"},
             by_row<test_nan, Need::kNumber>),
    original({Topic::kNumbers, "isfinite(x)", "number -> boolean", "false for NaN and for infinite numbers and times",
              "isfinite(1.5)"},
             by_row<test_finite, Need::kAny>),
    original({Topic::kNumbers, "amount(text)", "text -> numeric", "the number in $95.00 or 12%; the bytes in 1.5GB",
              "amount('1.5kB')"},
             by_row<number_in_amount, Need::kAny>),
};
}  // namespace

Value round_exact(const Value& number, int64_t places) {
  RS_CHECK(number.type == Type::kInteger || number.type == Type::kDecimal, "floats are rounded by the caller");
  const aggregate::Decimal exact = to_decimal(number);
  if (places >= exact.scale) return exact_value(exact);
  if (places < exact.scale - aggregate::kMaxDigits) return Value::of_integer(0);
  const __int128 unit = power_of_ten(static_cast<int>(exact.scale - places));
  const __int128 units = (exact.mantissa + (exact.mantissa < 0 ? -unit : unit) / 2) / unit;
  if (places >= 0) return exact_value({units, static_cast<uint8_t>(places)});
  const aggregate::Decimal whole{units * power_of_ten(static_cast<int>(-places)), 0};
  return aggregate::is_valid(whole) ? exact_value(whole) : Value::of_float(static_cast<double>(whole.mantissa));
}

std::optional<double> number_or_time(Operands& in) {
  if (const std::optional<Value> number = as_number(in[0]))
    return number->is_null() ? std::nullopt : std::optional(to_double(*number));
  if (const std::optional<Value> time = in.rules().has_infinite_times() ? as_any_time(in[0]) : std::nullopt)
    return is_infinite_time(*time) ? HUGE_VAL : 0;
  in.refuse(0, why_not(Type::kDecimal, in[0]), ErrorId::kNotANumber);
  return std::nullopt;
}

std::span<const Function> math_functions() { return kMathFunctions; }
}  // namespace rs::rows
