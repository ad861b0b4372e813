// The operators + - * / // and %. Integers, floats, times and durations use Spark's operators. Other numbers are
// computed by python/numerals.py, because Spark's decimals would lose places.
#include "base/check.h"
#include "rows/value/convert.h"
#include "rows/value/reading.h"
#include "spark/values/operations.h"

namespace rs::spark {
namespace {
bool is_nonzero_constant(const Value& value) {
  rows::Arena arena;
  const std::optional<rows::Value> content = content_of(value, &arena);
  return content && content->is_number() && rows::to_double(*content) != 0;
}

// A text in the job that spells a time or a duration stands for it.
Value as_recognized(const Value& value) {
  rows::Arena arena;
  const std::optional<rows::Value> content = content_of(value, &arena);
  if (!content || content->type != rows::Type::kText) return value;
  return constant_of(rows::recognize(*content));
}

Value checked_divisor(const Value& value) {
  return is_nonzero_constant(value) ? value : call(value.type, "divisor", {value.code});
}

Value divided_floats(const Value& a, const Value& b) {
  RS_CHECK(a.type == Type::kFloat && b.type == Type::kFloat, "Spark would divide decimals as decimals");
  if (is_nonzero_constant(b)) return operation(Type::kFloat, a, "/", b);
  return call(Type::kFloat, "divide", {a.code, b.code});
}

StatusOr<Value> apply_to_floats(std::string_view sign, const Value& left, const Value& right) {
  RS_ASSIGN_OR_RETURN(a, as_float(left));
  RS_ASSIGN_OR_RETURN(b, as_float(right));
  if (sign == "/") return divided_floats(a, b);
  if (sign == "//") return operation(Type::kFloat, a, "/", checked_divisor(b));
  if (sign == "%" && !is_nonzero_constant(b)) return call(Type::kFloat, "float_remainder", {a.code, b.code});
  return operation(Type::kFloat, a, sign, b);
}

// Spark's functions and literals give an INT, whose sums and products would overflow early.
Value apply_to_integers(std::string_view sign, const Value& a, const Value& b) {
  if (sign == "//") return call(Type::kInteger, "F.call_function", {"\"div\"", a.code, checked_divisor(b).code});
  if (sign == "%") return operation(Type::kInteger, a, sign, checked_divisor(b));
  return operation(Type::kInteger, sign == "*" ? cast_to(Type::kInteger, a, "long") : a, sign, b);
}

StatusOr<Value> apply_to_numbers(std::string_view sign, const Value& a, const Value& b) {
  for (const Value* value : {&a, &b})
    if (!is_numeric(*value) && !is_untyped(*value)) return wrong_type(*value, "is not a number");
  if (sign == "/" || a.type == Type::kFloat || b.type == Type::kFloat) return apply_to_floats(sign, a, b);
  if (a.type == Type::kInteger && b.type == Type::kInteger) return apply_to_integers(sign, a, b);
  if (sign == "-" && is_untyped(a) && is_untyped(b)) {
    Value difference = call(Type::kCell, "difference", operands_with_mark({{a, b}}));
    difference.may_be_duration = true;
    return difference;
  }
  constexpr std::pair<std::string_view, std::string_view> kNames[] = {
      {"+", "add"}, {"-", "subtract"}, {"*", "multiply"}, {"//", "quotient"}, {"%", "remainder"}};
  for (const auto& [known, function] : kNames)
    if (known == sign) return call(Type::kNumber, function, {numeral_operand(a), numeral_operand(b)});
  RS_CHECK(false, "each operator has a function");
}

// Next to a time or a duration, a large number is a Unix time.
StatusOr<Value> as_likely_time(const Value& value) {
  if (is_time(value)) return as_time(value);
  if (!is_numeric(value) && !is_untyped(value)) return wrong_type(value, "is not a time");
  std::vector<std::string> arguments = {text_operand(value)};
  if (value.may_lack_year) arguments.emplace_back("yearless=True");
  Value time = call(Type::kTime, "likely_time", arguments);
  time.may_lack_year = value.may_lack_year;
  return time;
}

StatusOr<Value> shifted_time(const Value& value, std::string_view sign, const Value& duration) {
  RS_CHECK(duration.type == Type::kDuration, "the caller has converted the duration");
  RS_ASSIGN_OR_RETURN(time, as_likely_time(value));
  Value shifted = operation(Type::kTime, time, sign, duration);
  shifted.may_lack_year = time.may_lack_year;
  return shifted;
}

bool is_duration(const Value& value) { return value.type == Type::kDuration || value.may_be_duration; }

// One operand is a time or a duration. A text beside a duration is taken for a time, and so is one after a time's `-`.
StatusOr<Value> add_or_subtract(std::string_view sign, const Value& a, const Value& b) {
  if (a.type == Type::kDate && b.type == Type::kInteger)
    return shifted_time(a, sign,
                        operation(Type::kDuration, constant_of(rows::Value::of_duration(rows::kDayMicros)), "*", b));
  if (is_duration(b) || (sign == "+" && is_time(a))) {
    RS_ASSIGN_OR_RETURN(second, as_duration(b));
    if (!is_duration(a)) return shifted_time(a, sign, second);
    RS_ASSIGN_OR_RETURN(first, as_duration(a));
    return operation(Type::kDuration, first, sign, second);
  }
  if (sign == "+") {
    RS_ASSIGN_OR_RETURN(first, as_duration(a));
    return shifted_time(b, sign, first);
  }
  if (a.type == Type::kDuration) {
    RS_ASSIGN_OR_RETURN(second, as_duration(b));
    return operation(Type::kDuration, a, sign, second);
  }
  RS_ASSIGN_OR_RETURN(first, as_likely_time(a));
  RS_ASSIGN_OR_RETURN(second, as_likely_time(b));
  return operation(Type::kDuration, first, sign, second);
}

StatusOr<Value> scale_duration(std::string_view sign, const Value& a, const Value& b) {
  RS_CHECK(sign != "+" && sign != "-", "sums and differences have their own rules");
  const auto micros = [](const Value& duration) { return call(Type::kInteger, "microseconds_in", {duration.code}); };
  if (sign == "*" && a.type != Type::kDuration && b.type == Type::kDuration) return scale_duration(sign, b, a);
  RS_ASSIGN_OR_RETURN(first, as_duration(a));
  if (sign != "*" && (is_duration(b) || sign == "%")) {
    RS_ASSIGN_OR_RETURN(second, as_duration(b));
    RS_ASSIGN_OR_RETURN(number, apply_to_numbers(sign, micros(first), micros(second)));
    return sign == "%" ? call(Type::kDuration, "duration_of", {number.code}) : number;
  }
  RS_ASSIGN_OR_RETURN(number, apply_to_numbers(sign, micros(first), b));
  if (number.type == Type::kNumber) number = call(Type::kDecimal, "cast_number", {number.code, "\"decimal(19,0)\""});
  return call(Type::kDuration, "duration_of", {number.code});
}

StatusOr<Value> apply_operator(std::string_view sign, Arguments arguments) {
  RS_CHECK(arguments.size() == 2, "the operator is binary");
  const Value a = as_recognized(arguments[0]), b = as_recognized(arguments[1]);
  const auto is_ticks = [](const Value& value) { return is_time(value) || value.type == Type::kDuration; };
  if (!is_ticks(a) && !is_ticks(b)) return apply_to_numbers(sign, a, b);
  return sign == "+" || sign == "-" ? add_or_subtract(sign, a, b) : scale_duration(sign, a, b);
}

// With kAlways false, this is abs().
template <bool kAlways>
StatusOr<Value> change_sign(Arguments arguments) {
  const Value& value = arguments[0];
  if (value.type == Type::kDuration || value.type == Type::kInteger || value.type == Type::kFloat) {
    if (!kAlways) return call(value.type, "F.abs", {value.argument()});
    return Value{.type = value.type, .code = "-" + value.operand(), .is_operation = true};
  }
  if (!is_numeric(value) && !is_untyped(value)) return wrong_type(value, "is not a number");
  Value result = call(Type::kNumber, kAlways ? "negated" : "absolute", {numeral_operand(value)});
  if (!value.may_be_duration) return result;
  result = call(Type::kCell, "with_other_sign", {value.code, kAlways ? "True" : "False"});
  result.may_be_duration = true;
  return result;
}

constexpr Function kArithmeticFunctions[] = {
    {"+", [](Arguments arguments) { return apply_operator("+", arguments); }},
    {"-", [](Arguments arguments) { return apply_operator("-", arguments); }},
    {"*", [](Arguments arguments) { return apply_operator("*", arguments); }},
    {"/", [](Arguments arguments) { return apply_operator("/", arguments); }},
    {"//", [](Arguments arguments) { return apply_operator("//", arguments); }},
    {"%", [](Arguments arguments) { return apply_operator("%", arguments); }},
    {"mod", [](Arguments arguments) { return apply_operator("%", arguments); }},
    {"negate", change_sign<true>},
    {"abs", change_sign<false>},
};
}  // namespace

std::span<const Function> arithmetic_functions() { return kArithmeticFunctions; }
}  // namespace rs::spark
