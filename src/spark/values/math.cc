// The functions of rows/functions/math.cc.

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "operators/spark_writer.h"
#include "spark/values/operations.h"

namespace rs::spark {
namespace {
Status check_number(const Value& value) {
  return is_numeric(value) || is_untyped(value) ? Ok() : wrong_type(value, "is not a number");
}

template <bool kIsExact>
StatusOr<Value> round_number(Arguments arguments) {
  const Value& value = arguments[0];
  RS_RETURN_IF_ERROR(check_number(value));
  constexpr int64_t kMostPlaces = 37;
  const std::optional<int64_t> places = arguments.size() > 1 ? constant_integer(arguments[1]) : 0;
  if (!places || *places > kMostPlaces || *places < -kMostPlaces)
    return not_in_spark("round", "the number of places must be a constant from -37 to 37", "use the embedded engine");
  const std::string count = absl::StrCat(*places);
  if (value.type == Type::kFloat)
    return call(Type::kFloat, kIsExact && *places > 0 ? "exactly_rounded" : "float_rounded", {value.code, count});
  if (value.type == Type::kInteger && *places >= 0) return value;
  return call(Type::kNumber, "rounded", {numeral_operand(value), count});
}

// Rounds down if kDirection is negative, up if it is positive, and otherwise toward zero.
template <int kDirection>
StatusOr<Value> whole_number(Arguments arguments) {
  const Value& value = arguments[0];
  RS_RETURN_IF_ERROR(check_number(value));
  if (value.type == Type::kInteger) return value;
  if (value.type == Type::kFloat) return call(Type::kFloat, "float_whole_part", {value.code, absl::StrCat(kDirection)});
  return call(Type::kNumber, "whole_part", {numeral_operand(value), absl::StrCat(kDirection)});
}

// `opening` is the start of a call, such as "F.sqrt(". The arguments follow it as floats.
StatusOr<Value> of_floats(Type type, std::string_view opening, Arguments arguments) {
  RS_CHECK(!arguments.empty(), "a function of numbers has an argument");
  std::string code(opening);
  for (const Value& argument : arguments) {
    RS_ASSIGN_OR_RETURN(real, as_float(argument));
    absl::StrAppend(&code, real.code, &argument == &arguments.back() ? ")" : ", ");
  }
  return computed(type, code);
}

StatusOr<Value> common_logarithm(Arguments arguments) {
  RS_ASSIGN_OR_RETURN(first, of_floats(Type::kFloat, "logarithm(F.log10, ", arguments.first(1)));
  if (arguments.size() == 1) return first;
  RS_ASSIGN_OR_RETURN(second, common_logarithm(arguments.subspan(1)));
  return call(Type::kFloat, "divide", {second.code, first.code});
}

StatusOr<Value> raise_to_power(Arguments arguments) { return of_floats(Type::kFloat, "F.pow(", arguments); }

StatusOr<Value> number_in_amount(Arguments arguments) {
  if (is_numeric(arguments[0])) return arguments[0];
  if (!is_untyped(arguments[0])) return wrong_type(arguments[0], "is not an amount");
  return call_with_mark(Type::kNumber, "amount_in", arguments[0]);
}

constexpr Function kMathFunctions[] = {
    {"round", round_number<false>},
    {"round_double", round_number<true>},
    {"floor", whole_number<-1>},
    {"ceil", whole_number<1>},
    {"ceiling", whole_number<1>},
    {"trunc", whole_number<0>},
    {"sign", [](Arguments arguments) { return of_floats(Type::kInteger, "sign_of(", arguments); }},
    {"sqrt", [](Arguments arguments) { return of_floats(Type::kFloat, "F.sqrt(", arguments); }},
    {"pow", raise_to_power},
    {"power", raise_to_power},
    {"exp", [](Arguments arguments) { return of_floats(Type::kFloat, "F.exp(", arguments); }},
    {"ln", [](Arguments arguments) { return of_floats(Type::kFloat, "logarithm(F.ln, ", arguments); }},
    {"log10", common_logarithm},
    {"log2", [](Arguments arguments) { return of_floats(Type::kFloat, "logarithm(F.log2, ", arguments); }},
    {"log", common_logarithm},
    {"isnan", [](Arguments arguments) { return of_floats(Type::kBoolean, "is_nan(", arguments); }},
    {"isfinite", [](Arguments arguments) { return of_floats(Type::kBoolean, "is_finite(", arguments); }},
    {"amount", number_in_amount},
};
}  // namespace

std::span<const Function> math_functions() { return kMathFunctions; }
}  // namespace rs::spark
