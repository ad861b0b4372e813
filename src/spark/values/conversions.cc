// The conversions of value.h, and the keys by which values are sorted and joined.
#include "base/check.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"
#include "spark/values/operations.h"

namespace rs::spark {
namespace {
// Converts a constant as the embedded engine does. nullopt: it is no constant, or cannot be converted.
std::optional<Value> converted_constant(const Value& value, std::optional<rows::Value> (*convert)(const rows::Value&)) {
  rows::Arena arena;
  const std::optional<rows::Value> content = content_of(value, &arena);
  const std::optional<rows::Value> converted = content ? convert(*content) : std::nullopt;
  if (!converted || converted->is_null()) return std::nullopt;
  return constant_of(*converted);
}

std::vector<std::string> time_arguments(std::string first, bool may_lack_year) {
  if (may_lack_year) return {std::move(first), "yearless=True"};
  return {std::move(first)};
}

Value json_text_of_cell(const Value& cell) {
  if (cell.mark == DecimalMark::kPlain || cell.mark == DecimalMark::kPoint)
    return call(Type::kText, "json_cell", {cell.argument()});
  return call_with_mark(Type::kText, "marked_json_cell", cell);
}

// The text by which a value is joined with one of another type.
Value join_text(const Value& value) {
  if (value.is_collated()) return collated_text(value);
  if (value.type == Type::kInteger || value.type == Type::kBoolean || value.type == Type::kDuration)
    return as_text(value);
  if (value.mark == DecimalMark::kComma) return call_with_mark(Type::kText, "join_key", value);
  return call(Type::kText, "join_key", {text_operand(value)});
}
}  // namespace

Value as_text(const Value& value) {
  if (const std::optional<std::string> text = constant_text(value)) return text_constant(*text);
  switch (value.type) {
    case Type::kText:
    case Type::kCell:
    case Type::kNumber: {
      Value text = value;
      text.type = Type::kText;
      text.mark = DecimalMark::kPlain;
      text.collation = rows::Collation::kByValue;
      text.holds_floats = false;
      return text;
    }
    case Type::kFloat:
      return call(Type::kText, "float_text", {value.code});
    case Type::kTime:
      return call(Type::kText, "time_text", time_arguments(value.code, value.may_lack_year));
    case Type::kDuration:
      return call(Type::kText, "duration_text", {value.code});
    default:
      return value.places.empty() ? cast_to(Type::kText, value, "string") : as_text(storable(value));
  }
}

Value as_json_text(const Value& value) {
  if (rows::Arena arena; const std::optional<rows::Value> content = content_of(value, &arena)) {
    std::string text;
    rows::put_json(*content, &text);
    return text_constant(text);
  }
  if (value.type == Type::kNull) return text_constant("null");
  if (value.type == Type::kCell) return json_text_of_cell(value);
  if (value.type == Type::kJson)
    return call(Type::kText, "F.coalesce", {"F.to_json(" + value.argument() + ")", "F.lit(\"null\")"});
  const bool is_bare = is_numeric(value) || value.type == Type::kBoolean;
  return call(Type::kText, is_bare ? "json_number" : "json_string", {text_operand(value)});
}

std::optional<Value> as_json_member(const Value& value) {
  if (value.type == Type::kBoolean || value.type == Type::kInteger || value.type == Type::kJson) return value;
  if (value.type == Type::kCell || is_numeric(value)) return std::nullopt;
  return as_text(value);
}

StatusOr<Value> as_boolean(const Value& value) {
  if (value.type == Type::kBoolean) return value;
  if (value.type == Type::kNull) return cast_to(Type::kBoolean, value, "boolean");
  if (value.holds_floats) return as_boolean(call(Type::kJson, "json_variant", {json_text_of_cell(value).code}));
  if (value.type == Type::kJson) return call(Type::kBoolean, "json_truth", {value.code});
  if (is_untyped(value)) return call(Type::kBoolean, "to_boolean", {value.argument()});
  if (!is_numeric(value)) return wrong_type(value, "is not true or false");
  RS_ASSIGN_OR_RETURN(real, as_float(value));
  return operation(Type::kBoolean, real, "!=", integer_constant(0));
}

StatusOr<Value> as_integer(const Value& value) {
  if (const std::optional<int64_t> integer = constant_integer(value)) return integer_constant(*integer);
  if (value.type == Type::kInteger) return value;
  if (value.type == Type::kNull) return cast_to(Type::kInteger, value, "long");
  if (!is_untyped(value) && !is_numeric(value)) return wrong_type(value, "is not a whole number");
  return call_on_number(Type::kInteger, "to_integer", value);
}

StatusOr<Value> as_exact(const Value& value) {
  if (value.type >= Type::kInteger && value.type <= Type::kFloat) return value;
  if (value.type == Type::kNull) return cast_to(Type::kInteger, value, "long");
  if (const std::optional<Value> number = converted_constant(value, rows::as_number)) return *number;
  if (!is_untyped(value) && !is_numeric(value)) return wrong_type(value, "is not a number");
  Value exact = call_on_number(Type::kDecimal, "to_decimal", value);
  exact.places = "once(places_of, " + call_on_number(Type::kNumber, "numeral", value).code + ")";
  return exact;
}

StatusOr<Value> as_float(const Value& value) {
  if (value.type == Type::kFloat) return value;
  rows::Arena arena;
  const std::optional<rows::Value> content = content_of(value, &arena);
  if (content && content->is_number()) return constant_of(rows::Value::of_float(rows::to_double(*content)));
  if (is_numeric(value) || value.type == Type::kNull) return cast_to(Type::kFloat, value, "double");
  if (!is_untyped(value)) return wrong_type(value, "is not a number");
  return call_on_number(Type::kFloat, "to_float", value);
}

StatusOr<Value> as_time(const Value& value) {
  if (value.type == Type::kTime) return value;
  if (const std::optional<Value> time = converted_constant(value, rows::as_time); time && time->type == Type::kTime)
    return *time;
  if (value.type == Type::kDate || value.type == Type::kNull) return cast_to(Type::kTime, value, "timestamp");
  if (!is_untyped(value) && !is_numeric(value)) return wrong_type(value, "is not a time");
  const std::string operand = value.mark == DecimalMark::kComma ? pointed_operand(value) : text_operand(value);
  Value time = call(Type::kTime, "to_time", time_arguments(operand, value.may_lack_year));
  time.may_lack_year = value.may_lack_year;
  return time;
}

StatusOr<Value> as_dated_time(const Value& value) {
  Value dated = value;
  dated.may_lack_year = false;
  RS_ASSIGN_OR_RETURN(time, as_time(dated));
  const bool is_in_doubt = time.may_lack_year || (value.type == Type::kTime && value.may_lack_year);
  return is_in_doubt ? call(Type::kTime, "dated_time", {time.code}) : time;
}

StatusOr<Value> as_duration(const Value& value) {
  if (value.type == Type::kDuration) return value;
  if (const std::optional<Value> duration = converted_constant(value, rows::as_duration)) return *duration;
  if (value.type == Type::kNull) return cast_to(Type::kDuration, value, "interval day to second");
  if (!is_untyped(value)) return wrong_type(value, "is not a duration");
  return call(Type::kDuration, "to_duration", {value.argument()});
}

StatusOr<Value> as_json(const Value& value) {
  if (value.type == Type::kJson) return value;
  if (value.type == Type::kNull) return cast_to(Type::kJson, value, "variant");
  if (is_untyped(value)) return call(Type::kJson, "parsed_json", {value.argument()});
  return call(Type::kJson, "json_variant", {as_json_text(value).code});
}

Value without_missing(const Value& value) {
  if (value.type != Type::kCell) return value;
  Value present = call(Type::kCell, "present", {value.argument()});
  present.mark = value.mark;
  present.may_lack_year = value.may_lack_year;
  present.may_be_duration = value.may_be_duration;
  return present;
}

Value order_key(const Value& value) {
  if (value.is_collated()) return collated_order_key(value);
  if (value.type == Type::kNull) return cast_to(Type::kInteger, value, "long");
  if (value.type == Type::kNumber) return call(Type::kNull, "number_key", {value.code});
  if (!is_untyped(value)) return value;
  if (value.accepts == Value::Accepts::kNumbers)
    return call(Type::kNull, "number_key", {call_on_number(Type::kNumber, "numeral", value).code});
  std::vector<std::string> options;
  if (value.type != Type::kCell) options.emplace_back("is_cell=False");
  if (value.accepts == Value::Accepts::kQuantities) options.emplace_back("words=False");
  return call_with_mark(Type::kNull, "sort_key", value, options);
}

std::pair<Value, Value> join_keys(const Value& left, const Value& right) {
  const bool is_exact = left.type != Type::kNull && left.type < Type::kText && left.type != Type::kFloat;
  if (left.type == right.type && is_exact) return {left, right};
  std::pair<Value, Value> keys = {join_text(left), join_text(right)};
  RS_CHECK(keys.first.type == keys.second.type, "keys have one type");
  return keys;
}
}  // namespace rs::spark
