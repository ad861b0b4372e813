// The operators + - * / // and %, for numbers, times and durations. An exact result that no decimal holds is a float.
#include <algorithm>
#include <cmath>
#include <utility>

#include "rows/functions/entries.h"
#include "rows/functions/groups.h"
#include "rows/functions/row_kernel.h"
#include "rows/functions/short_operands.h"
#include "rows/value/distant_times.h"
#include "rows/value/numbers.h"
#include "rows/value/reading.h"
#include "rows/vector/word_operators.h"

namespace rs::rows {
namespace {
enum class Arithmetic { kAdd, kSubtract, kMultiply, kDivide, kQuotient, kRemainder };

Value negated_number(const Value& number) {
  if (number.type == Type::kFloat) return Value::of_float(-number.real);
  const aggregate::Decimal exact = to_decimal(number);
  return exact_value({-exact.mantissa, exact.scale});
}

Value sum_of_numbers(const Value& a, const Value& b) {
  if (a.type != Type::kFloat && b.type != Type::kFloat) {
    aggregate::Decimal sum = to_decimal(a);
    if (aggregate::add_decimal(&sum, to_decimal(b))) return exact_value(sum);
  }
  return Value::of_float(to_double(a) + to_double(b));
}

// The result has the sign of `a`. An exact `b` is not zero.
Value remainder_of_numbers(const Value& a, const Value& b) {
  if (a.type != Type::kFloat && b.type != Type::kFloat) {
    // Adding zero brings each to the larger scale.
    aggregate::Decimal left = to_decimal(a), right = to_decimal(b);
    if (aggregate::add_decimal(&left, {0, right.scale}) && aggregate::add_decimal(&right, {0, left.scale})) {
      RS_CHECK(left.scale == right.scale && right.mantissa != 0, "the caller has refused a division by zero");
      return exact_value({left.mantissa % right.mantissa, left.scale});
    }
  }
  return Value::of_float(std::fmod(to_double(a), to_double(b)));
}

Value refuse_zero(Operands& in) {
  return in.refuse(1, {"cannot be a divisor", "write nullif(DIVISOR, 0) to get null for such rows"});
}

Value apply_to_numbers(Arithmetic operation, const Value& a, const Value& b, Operands& in) {
  if (operation == Arithmetic::kAdd) return sum_of_numbers(a, b);
  if (operation == Arithmetic::kSubtract) return sum_of_numbers(a, negated_number(b));
  if (operation == Arithmetic::kMultiply) return multiply_numbers(a, b);
  const bool exact = a.type != Type::kFloat && b.type != Type::kFloat;
  if (operation != Arithmetic::kDivide && (exact || operation == Arithmetic::kQuotient) && to_double(b) == 0)
    return refuse_zero(in);
  if (operation == Arithmetic::kRemainder) return remainder_of_numbers(a, b);
  if (operation == Arithmetic::kQuotient && exact && a.scale == 0 && b.scale == 0)
    return exact_value({to_decimal(a).mantissa / to_decimal(b).mantissa, 0});
  return Value::of_float(to_double(a) / to_double(b));
}

Value ticks_result(Type type, const Value& number, Operands& in) {
  if (number.is_null()) return number;
  const std::optional<int64_t> micros = scale_to_micros(number, 1);
  if (micros && (type == Type::kDuration || is_in_calendar(*micros, in.rules()))) return Value::of(type, *micros);
  return in.refuse(
      0, type == Type::kTime ? why_not_in_calendar(in.rules()) : Reason{"gives a duration that is out of range", {}});
}

// The type of the result, with kFloat for any number. kNull: the operation does not apply to these types.
Type result_type(Arithmetic operation, Type a, Type b) {
  using enum Type;
  const auto are = [&](Type left, Type right) { return a == left && b == right; };
  switch (operation) {
    case Arithmetic::kAdd:
      return are(kTime, kDuration) || are(kDuration, kTime) ? kTime : (are(kDuration, kDuration) ? kDuration : kNull);
    case Arithmetic::kSubtract:
      return are(kTime, kDuration) ? kTime : (a == b ? kDuration : kNull);
    case Arithmetic::kMultiply:
      return are(kDuration, kFloat) || are(kFloat, kDuration) ? kDuration : kNull;
    case Arithmetic::kRemainder:
      return are(kDuration, kDuration) ? kDuration : kNull;
    default:
      return are(kDuration, kFloat) ? kDuration : (are(kDuration, kDuration) ? kFloat : kNull);
  }
}

// In a sum or a difference, a number next to a date counts days, and a large number is a Unix time.
void adapt_number(const Value& other, bool is_second, Value* number) {
  if (!number->is_number()) return;
  const bool after_date = is_second && is_spelled_as_date(other);
  if (const std::optional<int64_t> time = likely_unix_time(*number))
    *number = Value::of_time(*time);
  else if (after_date && number->type == Type::kInteger && number->integer > -1'000'000 && number->integer < 1'000'000)
    *number = Value::of_duration(number->integer * kDayMicros);
}

Value apply_to_ticks(Arithmetic operation, Value a, Value b, Operands& in) {
  RS_CHECK(!a.is_number() || !b.is_number(), "one is a time or a duration");
  if (operation <= Arithmetic::kSubtract) {
    adapt_number(b, false, &a);
    adapt_number(a, true, &b);
  }
  const auto kind = [](const Value& value) { return value.is_number() ? Type::kFloat : value.type; };
  const Type type = result_type(operation, kind(a), kind(b));
  if (type == Type::kNull || (a.type == b.type && a.type == Type::kTime && has_no_year(a) != has_no_year(b))) {
    return in.refuse(
        a.is_number() ? 1 : 0,
        {type == Type::kNull ? "is a time or a duration, which this operator cannot combine with the other value"
                             : "cannot be combined with the other time, because only one has a year",
         "write a duration with its unit, as in time + 5m, or get seconds with epoch(COLUMN)"});
  }
  if (is_infinite_time(a) || is_infinite_time(b)) {
    if (type == Type::kTime) return a.type == Type::kTime ? a : b;
    if (a.integer != b.integer)
      return in.refuse(is_infinite_time(a) ? 0 : 1,
                       {"has no finite distance from another time",
                        "subtract only where isfinite(COLUMN), or use date_diff, which gives null"});
  }
  const auto plain = [](const Value& value) { return value.is_number() ? value : Value::of_integer(value.integer); };
  const Value number = apply_to_numbers(operation, plain(a), plain(b), in);
  if (type == Type::kFloat) return number;
  return derived_time(a.type == Type::kTime ? a : b, ticks_result(type, number, in), in.arena());
}

// Returns a number, a time, a duration or null. nullopt: the value is none of them.
std::optional<Value> as_quantity(const Value& value, ValueRules rules) {
  if (value.type == Type::kTime || value.type == Type::kDuration) return value;
  if (std::optional<Value> number = as_number(value)) return number;
  const Value read = recognize(value);
  if (read.type == Type::kTime || read.type == Type::kDuration) return read;
  return rules.has_infinite_times() ? as_distant_time(value) : std::nullopt;
}

Reason why_no_quantity(const Value& value) {
  return why_not(read_value(value).kind == Reading::Kind::kAmbiguousDate ? Type::kTime : Type::kDecimal, value);
}

Value apply_to_values(Arithmetic operation, Operands& in) {
  const std::optional<Value> a = as_quantity(in[0], in.rules()), b = as_quantity(in[1], in.rules());
  if (!a || !b) return in.refuse(a ? 1 : 0, why_no_quantity(in[a ? 1 : 0]), ErrorId::kNotANumber);
  if (a->is_null() || b->is_null()) return {};
  return a->is_number() && b->is_number() ? apply_to_numbers(operation, *a, *b, in)
                                          : apply_to_ticks(operation, *a, *b, in);
}

template <Arithmetic kOperation>
Value apply_operator(Operands& in) {
  if (in[0].type == Type::kInteger && in[1].type == Type::kInteger) {
    const int64_t a = in.integer(0), b = in.integer(1);
    int64_t result = 0;
    if (kOperation == Arithmetic::kAdd && !__builtin_add_overflow(a, b, &result)) return Value::of_integer(result);
    if (kOperation == Arithmetic::kSubtract && !__builtin_sub_overflow(a, b, &result)) return Value::of_integer(result);
    if (kOperation == Arithmetic::kMultiply && !__builtin_mul_overflow(a, b, &result)) return Value::of_integer(result);
    if (kOperation == Arithmetic::kDivide) return Value::of_float(static_cast<double>(a) / static_cast<double>(b));
    if (kOperation == Arithmetic::kQuotient && b > 0) return Value::of_integer(a / b);
    if (kOperation == Arithmetic::kRemainder && b > 0) return Value::of_integer(a % b);
  }
  return apply_to_values(kOperation, in);
}

// Computes with words, and adds, subtracts or multiplies short numbers in one loop. The general kernel gets the rest.
template <Arithmetic kOperation>
class ShortArithmetic final : public Kernel {
 public:
  explicit ShortArithmetic(std::unique_ptr<Kernel> general) : general_(std::move(general)) {}

  void run(const Call& call) override {
    if (kOperation > Arithmetic::kMultiply) return general_->run(call);
    others_.clear();
    const Argument left = call.arguments[0], right = call.arguments[1];
    for (const uint32_t row : call.rows) {
      ShortNumber a, b;
      if (!read_short_number(left[row], &a) || !read_short_number(right[row], &b) || !apply(a, b, &call.result[row]))
        others_.push_back(row);
    }
    Call rest = call;
    rest.rows = others_;
    if (!others_.empty()) general_->run(rest);
  }

  bool reads_numbers() const override { return kOperation <= Arithmetic::kMultiply; }
  std::optional<Vector> run_vectors(std::span<const Vector> arguments, Selected rows) override {
    if constexpr (kOperation > Arithmetic::kDivide) {
      return words_.divide_whole(kOperation == Arithmetic::kRemainder, arguments[0], arguments[1], rows);
    } else {
      using enum WordOperation;
      constexpr WordOperation kOperations[] = {kAdd, kSubtract, kMultiply, kDivide};
      return words_.apply(kOperations[static_cast<size_t>(kOperation)], arguments[0], arguments[1], rows);
    }
  }

 private:
  static bool apply(const ShortNumber& a, const ShortNumber& b, Value* result) {
    const bool multiplies = kOperation == Arithmetic::kMultiply;
    const auto scale = static_cast<uint8_t>(multiplies ? a.scale + b.scale : std::max(a.scale, b.scale));
    const __int128 digits = multiplies                       ? __int128{a.digits} * b.digits
                            : kOperation == Arithmetic::kAdd ? a.at_scale(scale) + b.at_scale(scale)
                                                             : a.at_scale(scale) - b.at_scale(scale);
    if (digits != static_cast<int64_t>(digits)) return false;
    set_exact(static_cast<int64_t>(digits), scale, {}, result);
    return true;
  }

  const std::unique_ptr<Kernel> general_;
  std::vector<uint32_t> others_;
  WordOperators words_;
};

template <Arithmetic kOperation>
std::unique_ptr<Kernel> make_arithmetic(std::span<const ArgumentShape> shapes, CallProblem* problem) {
  RS_CHECK(shapes.size() == 2, "the operator is binary");
  for (uint32_t i = 0; i < shapes.size(); ++i) {
    if (!shapes[i].constant || as_quantity(*shapes[i].constant, shapes[i].rules)) continue;
    *problem = problem_with(i, *shapes[i].constant, why_no_quantity(*shapes[i].constant));
    problem->next = kOperation == Arithmetic::kAdd ? "join texts with ||" : "write a column's name without quotes";
    return nullptr;
  }
  std::unique_ptr<Kernel> general = by_row<apply_operator<kOperation>, Need::kAny>(shapes, problem);
  return general != nullptr ? std::make_unique<ShortArithmetic<kOperation>>(std::move(general)) : nullptr;
}

// With kAlways false, this is abs().
template <bool kAlways>
Value change_sign(Operands& in) {
  const std::optional<Value> value = as_quantity(in[0], in.rules());
  if (!value || value->type == Type::kTime) return in.refuse(0, why_not(Type::kDecimal, in[0]), ErrorId::kNotANumber);
  if (value->is_null()) return {};
  const Value number = value->is_number() ? without_spelling(*value) : Value::of_integer(value->integer);
  const Value result = kAlways || std::signbit(to_double(number)) ? negated_number(number) : number;
  return value->is_number() ? result : ticks_result(Type::kDuration, result, in);
}

constexpr Function kArithmeticFunctions[] = {
    {"+", 2, 2, {}, {}, make_arithmetic<Arithmetic::kAdd>},
    {"-", 2, 2, {}, {}, make_arithmetic<Arithmetic::kSubtract>},
    {"*", 2, 2, {}, {}, make_arithmetic<Arithmetic::kMultiply>},
    {"/", 2, 2, {}, {}, make_arithmetic<Arithmetic::kDivide>},
    {"//", 2, 2, {}, {}, make_arithmetic<Arithmetic::kQuotient>},
    {"%", 2, 2, {}, {}, make_arithmetic<Arithmetic::kRemainder>},
    {"mod", 2, 2, {}, {}, make_arithmetic<Arithmetic::kRemainder>},
    {"negate", 1, 1, {}, {}, by_row<change_sign<true>, Need::kAny>},
    original({Topic::kNumbers, "abs(x)", "number -> number", "a number or a duration without its sign", "abs(-1.5)"},
             by_row<change_sign<false>, Need::kAny>),
};
}  // namespace

std::span<const Function> arithmetic_functions() { return kArithmeticFunctions; }
}  // namespace rs::rows
