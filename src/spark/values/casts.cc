// cast() and try_cast(). With kStrict false, a value that cannot be converted becomes null.
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "operators/spark_writer.h"
#include "spark/values/operations.h"

namespace rs::spark {
namespace {
template <bool kStrict>
StatusOr<Value> null_unless_strict(StatusOr<Value> converted) {
  if (kStrict || converted.ok()) return converted;
  return constant_of({});
}

// Returns a number of any type. A boolean counts as 0 or 1.
template <bool kStrict>
StatusOr<Value> number_to_cast(const Value& value) {
  if (is_numeric(value)) return value;
  if (value.type == Type::kBoolean) return cast_to(Type::kInteger, value, "long");
  if (!is_untyped(value)) return null_unless_strict<kStrict>(wrong_type(value, "is not a number"));
  const Value text = value.type == Type::kJson ? call(Type::kText, "with_booleans_as_digits", {value.code}) : value;
  return call_on_number(Type::kNumber, "numeral", text, {kStrict ? "error=\"value\"" : "error=None"});
}

template <bool kStrict>
Value cast_number(Type type, const Value& number, const std::string& spark_type) {
  if (kStrict) return call(type, "cast_number", {number.code, python_str(spark_type)});
  return method(type, number, "try_cast(" + python_str(spark_type) + ")");
}

// A float is rounded half to even, and any other number half away from zero.
template <bool kStrict>
StatusOr<Value> cast_to_integer(Arguments arguments) {
  RS_ASSIGN_OR_RETURN(number, number_to_cast<kStrict>(arguments[0]));
  if (number.type == Type::kInteger || number.type == Type::kNull) return number;
  if (number.type == Type::kFloat) number = call(Type::kFloat, "F.rint", {number.code});
  // An integer beyond 64 bits stops the job even in try_cast, because the embedded engine would keep it.
  return cast_number<true>(Type::kInteger, cast_number<kStrict>(Type::kDecimal, number, "decimal(38,0)"), "long");
}

template <bool kStrict>
StatusOr<Value> cast_to_float(Arguments arguments) {
  RS_ASSIGN_OR_RETURN(number, number_to_cast<kStrict>(arguments[0]));
  return as_float(number);
}

template <bool kStrict>
StatusOr<Value> cast_to_decimal(Arguments arguments) {
  RS_ASSIGN_OR_RETURN(number, number_to_cast<kStrict>(arguments[0]));
  if (arguments.size() == 1) {
    if (number.type != Type::kFloat && number.type != Type::kNumber) return number;
    return call(Type::kNumber, "exact_numeral", {as_text(number).code, kStrict ? "True" : "False"});
  }
  const std::optional<int64_t> digits = constant_integer(arguments[1]);
  const std::optional<int64_t> places = arguments.size() > 2 ? constant_integer(arguments[2]) : 0;
  RS_CHECK(digits && places, "the planner has checked the precision");
  return cast_number<kStrict>(Type::kDecimal, number, absl::StrCat("decimal(", *digits, ",", *places, ")"));
}

template <bool kStrict>
StatusOr<Value> cast_to_boolean(Arguments arguments) {
  const Value& value = arguments[0];
  if (kStrict || !is_untyped(value)) return null_unless_strict<kStrict>(as_boolean(value));
  if (value.type == Type::kJson) return call(Type::kBoolean, "json_truth", {value.code, "strict=False"});
  return call(Type::kBoolean, "to_boolean", {value.argument(), "strict=False"});
}

template <bool kStrict>
StatusOr<Value> cast_to_time(Arguments arguments) {
  const Value& value = arguments[0];
  if (kStrict || !(is_untyped(value) || is_numeric(value))) return null_unless_strict<kStrict>(as_time(value));
  std::vector<std::string> options = {text_operand(value), "strict=False"};
  if (value.may_lack_year) options.emplace_back("yearless=True");
  Value time = call(Type::kTime, "to_time", options);
  time.may_lack_year = value.may_lack_year;
  return time;
}

template <bool kStrict>
StatusOr<Value> cast_to_date(Arguments arguments) {
  if (arguments[0].type == Type::kDate) return arguments[0];
  RS_ASSIGN_OR_RETURN(time, cast_to_time<kStrict>(arguments));
  if (!time.may_lack_year) return call(Type::kDate, "F.to_date", {time.code});
  Value day = call(Type::kText, "F.regexp_extract", {as_text(time).code, R"(r"^\d+-\d+-\d+|^.{6}")", "0"});
  day.may_lack_year = true;
  return day;
}

template <bool kStrict>
StatusOr<Value> cast_to_duration(Arguments arguments) {
  const Value& value = arguments[0];
  if (kStrict || !is_untyped(value)) return null_unless_strict<kStrict>(as_duration(value));
  return call(Type::kDuration, "try_duration", {as_text(value).code});
}

StatusOr<Value> cast_to_text(Arguments arguments) { return as_text(arguments[0]); }

constexpr Function kCastFunctions[] = {
    {"cast_integer", cast_to_integer<true>},
    {"try_cast_integer", cast_to_integer<false>},
    {"cast_float", cast_to_float<true>},
    {"try_cast_float", cast_to_float<false>},
    {"cast_decimal", cast_to_decimal<true>},
    {"try_cast_decimal", cast_to_decimal<false>},
    {"cast_boolean", cast_to_boolean<true>},
    {"try_cast_boolean", cast_to_boolean<false>},
    {"cast_time", cast_to_time<true>},
    {"try_cast_time", cast_to_time<false>},
    {"cast_duration", cast_to_duration<true>},
    {"try_cast_duration", cast_to_duration<false>},
    {"cast_date", cast_to_date<true>},
    {"try_cast_date", cast_to_date<false>},
    {"date", cast_to_date<true>},
    {"cast_text", cast_to_text},
    {"try_cast_text", cast_to_text},
    // A column of Spark has one type, which is often not the type that the embedded engine gives each value.
    {"typeof", nullptr},
};
}  // namespace

std::span<const Function> cast_functions() { return kCastFunctions; }
}  // namespace rs::spark
