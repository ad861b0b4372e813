// cast() and try_cast(). With kStrict false, a value that cannot be converted becomes null.
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "format/text/python_text.h"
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
  if (value.holds_floats && !kStrict)
    return call(Type::kBoolean, "json_truth", {"json_variant(json_cell(" + value.code + "))", "strict=False"});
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

Value day_of_time(const Value& time) {
  if (!time.may_lack_year) return call(Type::kDate, "F.to_date", {time.code});
  Value day = call(Type::kText, "F.regexp_extract", {as_text(time).code, R"(r"^\d+-\d+-\d+|^.{6}")", "0"});
  day.may_lack_year = true;
  return day;
}

template <bool kStrict>
StatusOr<Value> cast_to_date(Arguments arguments) {
  if (arguments[0].type == Type::kDate) return arguments[0];
  RS_ASSIGN_OR_RETURN(time, cast_to_time<kStrict>(arguments));
  return day_of_time(time);
}

template <bool kStrict>
StatusOr<Value> cast_to_duration(Arguments arguments) {
  const Value& value = arguments[0];
  if (kStrict || !is_untyped(value)) return null_unless_strict<kStrict>(as_duration(value));
  return call(Type::kDuration, "try_duration", {as_text(value).code});
}

StatusOr<Value> cast_to_text(Arguments arguments) { return as_text(arguments[0]); }

// Unless `rounds`, a fraction is an error.
template <bool kStrict>
StatusOr<Value> cast_to_width(const Value& value, const DataType& type, bool rounds) {
  using Kind = DataType::Kind;
  RS_ASSIGN_OR_RETURN(number, number_to_cast<kStrict>(value));
  if (number.type == Type::kNull) return number;
  if (number.type == Type::kInteger && (type.kind == Kind::kInt64 || type.kind == Kind::kInt128)) return number;
  if (!rounds && number.type != Type::kInteger)
    number = call(number.type, "without_fraction", {number.code});
  else if (number.type == Type::kFloat)
    number = call(Type::kFloat, "F.rint", {number.code});
  else if (value.holds_floats)
    number = call(Type::kNumber, "rounded_to_even", {number.code});
  const bool is_signed = type.kind <= Kind::kInt64 || type.kind == Kind::kInt128;
  const int width = static_cast<int>(type.kind) - static_cast<int>(is_signed ? Kind::kInt8 : Kind::kUint8);
  std::vector<std::string> arguments = {number.code, absl::StrCat(type.kind == Kind::kInt128 ? 128 : 8 << width)};
  if (!is_signed) arguments.emplace_back("signed=False");
  if (!kStrict) arguments.emplace_back("strict=False");
  return call(Type::kInteger, "integer_of_width", arguments);
}

// A number must be a Unix time, and not a date such as 20260302.
template <bool kStrict>
StatusOr<Value> cast_to_checked_time(const Value& value, bool is_date) {
  if (is_date && value.type == Type::kDate) return value;
  RS_ASSIGN_OR_RETURN(time, cast_to_time<kStrict>({{value}}));
  if (is_untyped(value) || is_numeric(value)) {
    std::vector<std::string> arguments = {time.code, text_operand(value)};
    if (is_date) arguments.emplace_back("recent=True");
    if (!kStrict) arguments.emplace_back("strict=False");
    time = call(Type::kTime, "unless_numeric_date", arguments);
    time.may_lack_year = value.may_lack_year;
  }
  return is_date ? day_of_time(time) : time;
}

template <bool kStrict, bool kRounds = true>
StatusOr<Value> cast_to_type(Arguments arguments) {
  using Kind = DataType::Kind;
  const Value& value = arguments[0];
  const DataType type = type_argument(arguments[1]);
  if (type.is_integer()) return cast_to_width<kStrict>(value, type, kRounds);
  if (arguments.size() > 2 && is_untyped(value)) {
    Value local = call(value.type == Type::kCell ? Type::kCell : Type::kText, "without_offset", {text_operand(value)});
    local.may_lack_year = value.may_lack_year;
    return cast_to_checked_time<kStrict>(local, true);
  }
  if (type.kind == Kind::kDate || type.kind == Kind::kTimestamp || type.kind == Kind::kTimestampUtc)
    return cast_to_checked_time<kStrict>(value, type.kind == Kind::kDate);
  if (type.is_numeric()) return cast_to_decimal<kStrict>({{value}});
  if (type.kind == Kind::kDecimal)
    return cast_to_decimal<kStrict>({{value, integer_constant(type.precision), integer_constant(type.scale)}});
  if (type.is_interval() && is_untyped(value))
    return cast_to_duration<kStrict>({{call(Type::kText, "without_months", {value.argument()})}});
  if (type.is_interval()) return cast_to_duration<kStrict>({{value}});
  if (!type.is_floating()) return refuse_type(type);
  RS_ASSIGN_OR_RETURN(real, cast_to_float<kStrict>({{value}}));
  if (type.kind == Kind::kDouble) return real;
  return call(Type::kFloat, "single_precision", {real.code, kStrict ? "True" : "False"});
}

constexpr Function kCastFunctions[] = {
    {"cast_to", cast_to_type<true>},
    {"try_cast_to", cast_to_type<false>},
    {"constrain", cast_to_type<true, false>},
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
