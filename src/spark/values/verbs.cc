// The functions that the planner calls on behalf of verbs (rows/functions/verbs.cc).
#include "absl/strings/ascii.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "operators/spark_writer.h"
#include "rows/value/numbers.h"
#include "rows/value/reading.h"
#include "spark/functions/patterns.h"
#include "spark/values/operations.h"

namespace rs::spark {
namespace {
template <Value::Accepts kAccepts>
StatusOr<Value> checked_argument(Arguments arguments) {
  Value value = arguments[0];
  const bool allows_durations = value.may_be_duration && kAccepts == Value::Accepts::kNumbers;
  value.accepts = allows_durations ? Value::Accepts::kQuantities : kAccepts;
  return value;
}

// In the short form of `where`, null is the empty text.
Value text_or_empty(const Value& value) {
  return call(Type::kText, "F.coalesce", {as_text(value).argument(), text_constant("").code});
}

StatusOr<Value> short_number_test(const Value& value, const std::string& sign, const std::string& word) {
  const std::optional<rows::Value> number = rows::as_number(rows::Value::of_text(word));
  RS_CHECK(number && !number->is_null(), "the condition was checked with the job");
  const Value constant = constant_of(rows::without_spelling(*number));
  if (!is_untyped(value) || value.may_be_duration) return compare(value, sign, constant);
  return call_with_mark(Type::kBoolean, "where_number", value, {python_str(sign), text_operand(constant)});
}

StatusOr<Value> short_equality(const Value& value, const std::string& word) {
  const Value text = as_text(value), constant = text_constant(word);
  if (word == "true" || word == "false")
    return operation(Type::kBoolean, call(Type::kText, "F.lower", {text.argument()}), "==", constant);
  if (word.empty()) return operation(Type::kBoolean, text_or_empty(value), "==", constant);
  if (word == "null")
    return operation(Type::kBoolean, call(Type::kText, "F.coalesce", {text.argument(), constant.code}), "==", constant);
  const rows::Reading reading = rows::read_value(rows::Value::of_text(word));
  const bool by_bytes = !rows::may_equal_other_text(reading) || reading.kind == rows::Reading::Kind::kNumber;
  return compare(by_bytes ? text : value, "=", constant, "number");
}

StatusOr<Value> short_order(const Value& value, const std::string& sign, const std::string& word) {
  RS_CHECK(sign.starts_with('<') || sign.starts_with('>'), "the other signs do not order");
  const rows::Reading reading = rows::read_value(rows::Value::of_text(word));
  const bool is_quoted_number = reading.kind == rows::Reading::Kind::kNumber && reading.unit.empty() &&
                                reading.value.type != rows::Type::kFloat && absl::ascii_isdigit(word.back());
  const Value constant = text_constant(word);
  StatusOr<Value> holds = operation(Type::kBoolean, as_text(value), sign, constant);
  if (!is_quoted_number) holds = compare(value, sign, constant, "number");
  if (!holds.ok() || !is_untyped(value) || (!is_quoted_number && reading.kind != rows::Reading::Kind::kWord))
    return holds;
  const Value is_blank = method(Type::kBoolean, as_text(value), "isin(\"\", \"-\")");
  return Value{.type = Type::kBoolean, .code = "~" + is_blank.code + " & " + holds->operand(), .is_operation = true};
}

// The result is null where the embedded engine gives false, which makes no difference to a filter.
StatusOr<Value> short_where(Arguments arguments) {
  RS_CHECK(arguments.size() == 4, "the planner has written the call");
  const Value& value = arguments[0];
  const std::string sign = constant_text(arguments[1]).value_or(""), word = constant_text(arguments[2]).value_or("");
  if (sign == "~") return short_match(text_or_empty(value), word);
  if (constant_text(arguments[3]) == "true") return short_number_test(value, sign, word);
  if (sign != "=" && sign != "!=") return short_order(value, sign, word);
  RS_ASSIGN_OR_RETURN(is_equal, short_equality(value, word));
  if (sign == "=") return is_equal;
  return Value{.type = Type::kBoolean, .code = "~" + is_equal.operand() + ".eqNullSafe(True)", .is_operation = true};
}

// The arguments are a value that `lookup` adds, and the member of the record that it would replace.
StatusOr<Value> unless_replacing(Arguments arguments) {
  Value added = arguments[0];
  added.code = call(added.type, "unless_replacing", {added.code, as_text(added).code, as_text(arguments[1]).code}).code;
  added.is_operation = false;
  added.column = added.constant = std::nullopt;
  return added;
}

StatusOr<Value> refuse_flattening(Arguments) {
  return not_in_spark("writing JSON records as CSV", "Spark does not flatten them",
                      "select the columns: ... | select A,B > csv:FILE");
}

StatusOr<Value> refuse_member_edits(Arguments) {
  return not_in_spark("removing or renaming the members of records", "Spark needs fixed columns for that",
                      "`select` the columns first");
}

StatusOr<Value> refuse_unpivot(Arguments) {
  return not_in_spark("`unpivot`", "it has no translation", "run the job without --engine spark");
}

constexpr Function kVerbFunctions[] = {
    {"number", checked_argument<Value::Accepts::kNumbers>},
    {"summand", checked_argument<Value::Accepts::kNumbers>},
    {"ordered", checked_argument<Value::Accepts::kQuantities>},
    {"sortable", checked_argument<Value::Accepts::kAnything>},
    {"ordered_in_one_unit", checked_argument<Value::Accepts::kQuantities>},
    {"sortable_in_one_unit", checked_argument<Value::Accepts::kAnything>},
    {"unless_replacing", unless_replacing},
    {"order_key", [](Arguments arguments) -> StatusOr<Value> { return arguments[0]; }},
    {"where", short_where},
    {"change_weight", nullptr},
    {"window_bound", nullptr},
    {"fits_columns", refuse_flattening},
    {"edit_members", refuse_member_edits},
    {"member_pairs", refuse_unpivot},
    {"nth_argument", refuse_unpivot},
    // Spark has merged the schemas of all objects.
    {"fits_members", [](Arguments) -> StatusOr<Value> { return Value{.type = Type::kBoolean, .code = "F.lit(True)"}; }},
};
}  // namespace

bool checks_argument(std::string_view function) {
  return function == "number" || function == "summand" || function.starts_with("ordered") ||
         function.starts_with("sortable");
}

std::span<const Function> verb_functions() { return kVerbFunctions; }
}  // namespace rs::spark
