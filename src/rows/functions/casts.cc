// cast() and try_cast(), with one function for each type. A result loses the spelling of its input.
#include <cmath>

#include "rows/functions/groups.h"
#include "rows/functions/row_kernel.h"
#include "rows/value/numbers.h"
#include "rows/value/times.h"

namespace rs::rows {
namespace {
std::optional<Value> number_to_cast(const Value& value) {
  return value.type == Type::kBoolean ? Value::of_integer(value.integer) : as_number(value);
}

// As in DuckDB, a float is rounded half to even, and a decimal half away from zero.
std::optional<Value> to_integer(Operands& in) {
  const std::optional<Value> number = number_to_cast(in[0]);
  if (!number || number->is_null()) return number;
  if (number->type != Type::kFloat) return round_exact(*number, 0);
  if (!(std::abs(number->real) < 1e38)) return std::nullopt;
  return exact_value({static_cast<__int128>(std::nearbyint(number->real)), 0});
}

std::optional<Value> to_float(Operands& in) {
  const std::optional<Value> number = number_to_cast(in[0]);
  return !number || number->is_null() ? number : Value::of_float(to_double(*number));
}

// Without a precision, an exact number keeps all its digits.
std::optional<Value> to_fixed_point(Operands& in) {
  std::optional<Value> number = number_to_cast(in[0]);
  if (!number || number->is_null()) return number;
  if (number->type == Type::kFloat) {
    char text[kMaxNumberText];
    const Value shortest = Value::of_text({text, print_number(*number, text)});
    number = std::abs(number->real) < 1e-21 ? Value::of_integer(0) : without_spelling(*as_number(shortest));
    if (number->type == Type::kFloat) return std::nullopt;
  }
  if (in.size() == 1) return number;
  const int64_t precision = in.integer(1), places = in.size() > 2 ? in.integer(2) : 0;
  const Value rounded = round_exact(*number, places);
  if (rounded.type == Type::kFloat) return std::nullopt;
  aggregate::Decimal exact = to_decimal(rounded);
  const __int128 limit = power_of_ten(static_cast<int>(precision));
  if (!aggregate::add_decimal(&exact, {0, static_cast<uint8_t>(places)})) return std::nullopt;
  return exact.mantissa > -limit && exact.mantissa < limit ? std::optional(exact_value(exact)) : std::nullopt;
}

std::optional<Value> to_boolean(Operands& in) { return as_boolean(in[0]); }
std::optional<Value> to_time(Operands& in) { return as_time(in[0]); }
std::optional<Value> to_duration(Operands& in) { return as_duration(in[0]); }

template <std::optional<Value> (*kConvert)(Operands&), Type kType, bool kRefuses>
Value cast_value(Operands& in) {
  if (const std::optional<Value> value = kConvert(in))
    return derived_time(*value, without_spelling(*value), in.arena());
  if (!kRefuses) return {};
  const bool overflows = kType == Type::kDecimal && as_number(in[0]).has_value();
  return in.refuse(0, overflows ? Reason{"is out of range for the type", "cast it to double, or use try_cast"}
                                : why_not(kType, in[0]));
}

template <bool kRefuses>
std::unique_ptr<Kernel> make_decimal_cast(std::span<const ArgumentShape> shapes, CallProblem* problem) {
  int64_t most = aggregate::kMaxDigits;
  for (uint32_t i = 1; i < shapes.size(); ++i) {
    const std::optional<Value>& digits = shapes[i].constant;
    if (!digits || digits->type != Type::kInteger || digits->integer < (i == 1 ? 1 : 0) || digits->integer > most) {
      *problem = {i, "a decimal has 1 to 38 digits, and at most as many places", "write decimal(18, 2)"};
      return nullptr;
    }
    most = digits->integer;
  }
  return by_row<cast_value<to_fixed_point, Type::kDecimal, kRefuses>, Need::kAny, Need::kInteger>(shapes, problem);
}

// A date is the time at which it starts, spelled without the time of day.
template <bool kRefuses>
Value cast_to_date(Operands& in) {
  const Value time = cast_value<to_time, Type::kTime, kRefuses>(in);
  if (time.is_null()) return time;
  const Value date = Value::of_time(floor_to(time.integer, kDayMicros));
  if (has_no_year(time)) return date.spelled(time.text().substr(0, std::string_view("Mar  1").size()));
  char* const text = in.arena()->reserve(kMaxTimeText);
  print_time(date.integer, text);
  RS_CHECK(text[10] == 'T', "a year has four digits");
  return date.spelled(in.arena()->commit(text + 10));
}

Value first_argument(Operands& in) { return in[0]; }

Value name_of_type(Operands& in) {
  return Value::of_text(type_name(in[0].type == Type::kCell ? recognize(in[0]).type : in[0].type));
}

template <std::optional<Value> (*kConvert)(Operands&), Type kType, bool kRefuses>
constexpr auto kMakeCast = by_row<cast_value<kConvert, kType, kRefuses>, Need::kAny>;

constexpr Function kCastFunctions[] = {
    {"cast_integer", 1, 1, {}, {}, {}, kMakeCast<to_integer, Type::kDecimal, true>},
    {"try_cast_integer", 1, 1, {}, {}, {}, kMakeCast<to_integer, Type::kDecimal, false>},
    {"cast_float", 1, 1, {}, {}, Type::kFloat, kMakeCast<to_float, Type::kDecimal, true>},
    {"try_cast_float", 1, 1, {}, {}, Type::kFloat, kMakeCast<to_float, Type::kDecimal, false>},
    {"cast_decimal", 1, 3, {}, {}, {}, make_decimal_cast<true>},
    {"try_cast_decimal", 1, 3, {}, {}, {}, make_decimal_cast<false>},
    {"cast_boolean", 1, 1, {}, {}, Type::kBoolean, kMakeCast<to_boolean, Type::kBoolean, true>},
    {"try_cast_boolean", 1, 1, {}, {}, Type::kBoolean, kMakeCast<to_boolean, Type::kBoolean, false>},
    {"cast_time", 1, 1, {}, {}, Type::kTime, kMakeCast<to_time, Type::kTime, true>},
    {"try_cast_time", 1, 1, {}, {}, Type::kTime, kMakeCast<to_time, Type::kTime, false>},
    {"cast_duration", 1, 1, {}, {}, Type::kDuration, kMakeCast<to_duration, Type::kDuration, true>},
    {"try_cast_duration", 1, 1, {}, {}, Type::kDuration, kMakeCast<to_duration, Type::kDuration, false>},
    {"cast_date", 1, 1, {}, {}, Type::kTime, by_row<cast_to_date<true>, Need::kAny>},
    {"try_cast_date", 1, 1, {}, {}, Type::kTime, by_row<cast_to_date<false>, Need::kAny>},
    {"date", 1, 1, "date(time)", "the date of a time, such as 2026-03-01", Type::kTime,
     by_row<cast_to_date<true>, Need::kAny>},
    {"cast_text", 1, 1, {}, {}, Type::kText, by_row<first_argument, Need::kText>},
    {"try_cast_text", 1, 1, {}, {}, Type::kText, by_row<first_argument, Need::kText>},
    {"typeof", 1, 1, "typeof(x)", "the name of the value's type", Type::kText, by_row<name_of_type, Need::kNullable>},
};
}  // namespace

std::span<const Function> cast_functions() { return kCastFunctions; }
}  // namespace rs::rows
