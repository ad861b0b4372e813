// Comparisons, and the other functions of rows/functions/comparison.cc.
#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "operators/spark_writer.h"
#include "re2/re2.h"
#include "rows/value/address.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"
#include "rows/value/reading.h"
#include "spark/values/operations.h"

namespace rs::spark {
namespace {
using ReadingKind = rows::Reading::Kind;

bool tests_equality(std::string_view sign) { return sign == "=" || sign == "!="; }

std::string_view mirrored(std::string_view sign) {
  RS_CHECK(!sign.empty() && sign.size() <= 2, "the sign is that of a comparison");
  if (tests_equality(sign)) return sign;
  if (sign.starts_with('<')) return sign == "<" ? ">" : ">=";
  return sign == ">" ? "<" : "<=";
}

Value native(const Value& a, std::string_view sign, const Value& b) {
  return operation(Type::kBoolean, a, sign == "=" ? "==" : sign, b);
}

Value negated_if(bool negates, const Value& truth) {
  return negates ? Value{.type = Type::kBoolean, .code = "~" + truth.operand(), .is_operation = true} : truth;
}

// Values of different kinds are unequal, and have no order.
StatusOr<Value> compare_kinds(const Value& a, std::string_view sign, const Value& b) {
  if (!tests_equality(sign)) return wrong_type(a, "cannot be compared with a value of another type");
  std::string both = method(Type::kBoolean, a, "isNotNull()").code;
  if (!b.constant) both += " & " + method(Type::kBoolean, b, "isNotNull()").code;
  return call(Type::kBoolean, "F.when", {both, sign == "=" ? "False" : "True"});
}

StatusOr<Value> compare_with_time(const Value& value, std::string_view sign, const Value& other,
                                  std::string_view error) {
  RS_ASSIGN_OR_RETURN(time, as_time(other));
  if (is_time(value)) return native(value, sign, time);
  if (!is_untyped(value) && !is_numeric(value)) return compare_kinds(value, sign, other);
  std::vector<std::string> arguments = {text_operand(value), python_str(sign), time.code};
  static const RE2 ordered_by_bytes(R"(\d{4}-\d\d(-\d\d([T ]\d\d:\d\d(:\d\d(\.\d+)?)?Z?)?)?)");
  const std::string spelling = constant_text(other).value_or("");
  if (RE2::FullMatch(spelling, ordered_by_bytes)) arguments.push_back(python_str(spelling));
  if (time.may_lack_year) arguments.emplace_back("yearless=True");
  if (error != "value") arguments.push_back("error=" + python_str(error));
  return call(Type::kBoolean, "compare_time", arguments);
}

StatusOr<Value> compare_with_duration(const Value& value, std::string_view sign, const Value& other,
                                      std::string_view error) {
  RS_ASSIGN_OR_RETURN(duration, as_duration(other));
  if (value.type == Type::kDuration) return native(value, sign, duration);
  if (!is_untyped(value)) return compare_kinds(value, sign, other);
  return call(Type::kBoolean, "compare_duration",
              {value.argument(), python_str(sign), duration.code, python_str(error)});
}

StatusOr<Value> compare_with_boolean(const Value& value, std::string_view sign, const Value& truth) {
  if (value.type == Type::kBoolean) return native(value, sign, truth);
  if (is_numeric(value)) return compare(value, sign, cast_to(Type::kInteger, truth, "long"));
  if (!is_untyped(value)) return compare_kinds(value, sign, truth);
  return call(Type::kBoolean, "compare_boolean", {value.argument(), python_str(sign), truth.code});
}

StatusOr<Value> compare_with_number(const Value& value, std::string_view sign, const Value& number) {
  RS_CHECK(is_numeric(number), "the caller has checked the type");
  if (value.type == Type::kDuration && constant_integer(number) == 0)
    return native(value, sign, constant_of(rows::Value::of_duration(0)));
  if (!is_numeric(value) && !is_untyped(value)) return compare_kinds(value, sign, number);
  if (value.type == Type::kFloat || (number.type == Type::kFloat && is_numeric(value))) {
    RS_ASSIGN_OR_RETURN(a, as_float(value));
    RS_ASSIGN_OR_RETURN(b, as_float(number));
    return native(a, sign, b);
  }
  const auto is_exact = [](const Value& each) { return each.type == Type::kInteger || each.type == Type::kDecimal; };
  if (is_exact(value) && is_exact(number)) return native(value, sign, number);
  if (value.may_be_duration && constant_integer(number) == 0)
    return call(Type::kBoolean, "compare_with_zero", {value.code, python_str(sign)});
  if (number.constant)
    return call_with_mark(Type::kBoolean, "compare_number", value, {python_str(sign), text_operand(number)});
  if (tests_equality(sign) && is_untyped(value))
    return negated_if(sign == "!=", call_with_mark(Type::kBoolean, "equal_numbers", value, {text_operand(number)}));
  return call(Type::kBoolean, "compare_numbers", {numeral_operand(value), python_str(sign), text_operand(number)});
}

// `word` is a constant kText.
StatusOr<Value> compare_with_text(const Value& value, std::string_view sign, const Value& word,
                                  std::string_view error) {
  const std::string text = constant_text(word).value_or("");
  const rows::Reading reading = rows::read_value(rows::Value::of_text(text));
  const bool by_bytes = is_untyped(value) && tests_equality(sign);
  // $5 equals $5.00. Words such as 5xx or 1080p have a unit too, but hardly a second spelling.
  const bool is_amount = reading.kind == ReadingKind::kNumber && !reading.unit.empty() &&
                         (reading.unit_is_optional || reading.unit == "%");
  if (by_bytes && is_amount)
    return not_in_spark("the comparison with " + text, "Spark would miss other spellings of that amount",
                        "compare amount(COLUMN) with a number, or match this spelling with `like`");
  if (by_bytes && (!rows::may_equal_other_text(reading) || reading.kind == ReadingKind::kNumber)) {
    const bool may_be_empty = value.type == Type::kCell && text.empty();
    return native(may_be_empty ? call(Type::kText, "F.coalesce", {value.argument(), word.code}) : as_text(value), sign,
                  word);
  }
  if (tests_equality(sign) && rows::is_missing_text(text)) return compare_kinds(value, sign, word);
  if (reading.kind == ReadingKind::kTime) return compare_with_time(value, sign, word, error);
  if (reading.kind == ReadingKind::kDuration) return compare_with_duration(value, sign, word, error);
  if (reading.kind == ReadingKind::kNumber && reading.unit.empty())
    return compare(value, sign, constant_of(rows::without_spelling(reading.value)), error);
  if (reading.kind == ReadingKind::kNumber)
    return not_in_spark("the comparison with " + text, "Spark does not order amounts",
                        "compare amount(COLUMN) with a number");
  if (const std::optional<rows::Value> truth = rows::as_boolean(reading.value); truth && value.type == Type::kBoolean)
    return native(value, sign, constant_of(rows::without_spelling(*truth)));
  if (!is_untyped(value)) return compare_kinds(value, sign, word);
  if (reading.kind == ReadingKind::kVersion)
    return call(Type::kBoolean, "compare_values", {value.argument(), python_str(sign), word.code});
  if (value.type != Type::kCell || text.empty()) return native(as_text(value), sign, word);
  return call_with_mark(Type::kBoolean, "compare_word", value, {python_str(sign), word.code, python_str(error)});
}

Value compare_texts(const Value& a, std::string_view sign, const Value& b) {
  RS_CHECK(is_untyped(a) && is_untyped(b), "the other types have their own rules");
  std::vector<std::string> arguments = operands_with_mark({{a, b}});
  if (!tests_equality(sign)) {
    arguments.insert(arguments.begin() + 1, python_str(sign));
    return call(Type::kBoolean, "compare_values", arguments);
  }
  // A string of digits is a code, and JSON spells equal numbers alike.
  const bool has_codes = a.type == Type::kText || b.type == Type::kText || (a.type == Type::kJson && b.type == a.type);
  if (has_codes) arguments = {a.argument(), b.argument(), "cells=False"};
  return negated_if(sign == "!=", call(Type::kBoolean, "equal_values", arguments));
}

// The operand with the greater number decides how the two are compared.
int precedence(const Value& value) {
  if (is_untyped(value)) return value.constant ? 5 : 0;
  if (is_numeric(value)) return value.constant ? 2 : 1;
  return 3;
}

// True if a VARIANT is compared with a constant such as 'TRUE' or 1, which a boolean in it may equal.
bool may_be_booleans(const Value& value, const Value& constant) {
  const std::optional<std::string> text = constant_text(constant);
  if (value.type != Type::kJson || !text || constant.type == Type::kBoolean) return false;
  const std::optional<rows::Value> truth = rows::as_boolean(rows::Value::of_text(*text));
  return truth && !truth->is_null();
}

StatusOr<Value> compare_by_type(const Value& left, std::string_view sign, const Value& right, std::string_view error) {
  if (is_untyped(right) && right.constant)
    return compare_with_text(left, sign, text_constant(*constant_text(right)), error);
  if (is_time(right)) return compare_with_time(left, sign, right, error);
  if (right.type == Type::kDuration) {
    if (is_numeric(left) && left.constant) return compare_with_number(right, mirrored(sign), left);
    return compare_with_duration(left, sign, right, error);
  }
  if (right.type == Type::kBoolean) return compare_with_boolean(left, sign, right);
  if (is_numeric(right)) return compare_with_number(left, sign, right);
  return compare_texts(left, sign, right);
}

bool fits_wide_decimal(const rows::Value& number) {
  return number.type != rows::Type::kFloat && number.scale <= 18 && std::abs(rows::to_double(number)) < 1e19;
}

// Words are looked up in one list and numbers in another, so that a long list stays a small expression.
StatusOr<Value> test_membership(Arguments arguments) {
  RS_CHECK(arguments.size() >= 2, "`in` has a value and a list");
  const Value& value = arguments[0];
  std::vector<std::string> words, numbers, terms;
  for (const Value& item : arguments.subspan(1)) {
    rows::Arena arena;
    const rows::Value content = content_of(item, &arena).value_or(rows::Value());
    const bool is_word = content.type == rows::Type::kText && content.size > 0 && is_untyped(value) &&
                         (share_collation({{value, item}}) ||
                          (!rows::may_equal_other_text(rows::read_value(rows::Value::of_text(content.text()))) &&
                           !may_be_booleans(value, item)));
    const bool has_numerals = is_untyped(value) || value.type == Type::kNumber;
    if (is_word || (value.type == Type::kInteger && content.type == rows::Type::kInteger)) {
      words.push_back(literal_or_code(item));
    } else if (has_numerals && content.is_number() && fits_wide_decimal(content) && !may_be_booleans(value, item)) {
      numbers.push_back(text_operand(item));
    } else {
      RS_ASSIGN_OR_RETURN(is_equal, compare(value, "=", item));
      terms.push_back(is_equal.operand());
    }
  }
  if (!numbers.empty()) {
    const std::string list = "[" + absl::StrJoin(numbers, ", ") + "]";
    terms.insert(terms.begin(), call_with_mark(Type::kBoolean, "equal_to_any", value, {list}).code);
  }
  if (!words.empty()) {
    const Value searched = value.type == Type::kInteger ? value : as_text(value);
    terms.insert(terms.begin(), method(Type::kBoolean, searched, "isin(" + absl::StrJoin(words, ", ") + ")").code);
  }
  RS_CHECK(!terms.empty(), "the list is not empty");
  return Value{.type = Type::kBoolean, .code = absl::StrJoin(terms, " | "), .is_operation = terms.size() > 1};
}

StatusOr<Value> logical_not(Arguments arguments) {
  RS_ASSIGN_OR_RETURN(truth, as_boolean(arguments[0]));
  return negated_if(true, truth);
}

StatusOr<Value> test_null(Arguments arguments) {
  if (arguments[0].type == Type::kCell) return call(Type::kBoolean, "is_missing", {arguments[0].argument()});
  return method(Type::kBoolean, arguments[0], "isNull()");
}

StatusOr<Value> test_distinct(Arguments arguments) {
  RS_CHECK(arguments.size() == 2, "the test is binary");
  const Value &a = arguments[0], &b = arguments[1];
  if (a.type == b.type && a.type < Type::kText)
    return negated_if(true, method(Type::kBoolean, a, "eqNullSafe(" + b.code + ")"));
  RS_ASSIGN_OR_RETURN(differs, compare(a, "!=", b));
  RS_ASSIGN_OR_RETURN(first, test_null(arguments.first(1)));
  RS_ASSIGN_OR_RETURN(second, test_null(arguments.subspan(1)));
  return call(Type::kBoolean, "F.coalesce", {differs.code, native(first, "!=", second).code});
}

StatusOr<Value> null_if_equal(Arguments arguments) {
  RS_ASSIGN_OR_RETURN(is_equal, compare(arguments[0], "=", arguments[1]));
  return translate_case(std::vector<Value>{is_equal, constant_of({}), arguments[0]});
}

StatusOr<Value> extreme_argument(bool greatest, Arguments arguments) {
  RS_ASSIGN_OR_RETURN(choices, unified(arguments));
  std::erase_if(choices, [](const Value& choice) { return choice.type == Type::kNull; });
  if (choices.size() < 2) return choices.empty() ? constant_of({}) : without_missing(choices[0]);
  if (share_collation(choices)) return collated_extreme(greatest, choices);
  const Type type = choices[0].type;
  std::vector<std::string> codes;
  if (type < Type::kText) {
    for (const Value& choice : choices) codes.push_back(choice.argument());
    return call(type, greatest ? "F.greatest" : "F.least", codes);
  }
  codes = operands_with_mark(choices);
  codes.insert(codes.begin(), greatest ? "F.array_max" : "F.array_min");
  if (type == Type::kText) codes.emplace_back("is_cell=False");
  Value result = call(type == Type::kJson ? Type::kCell : type, "extreme_of", codes);
  result.mark = choices[0].mark;
  return result;
}

StatusOr<Value> refuse_address_test(Arguments in) {
  return not_in_spark("the comparison with " + constant_text(in.back()).value_or("an address"),
                      "Spark knows neither CIDR ranges nor the order of IPv6",
                      "use `between` for IPv4, or the embedded engine");
}

// Spark orders IPv4 addresses as versions.
StatusOr<Value> order_addresses(Arguments in) {
  RS_CHECK(in.size() == 3, "the call has a value, a sign and an address");
  const std::string sign = constant_text(in[1]).value_or(""), address = constant_text(in[2]).value_or("");
  const bool is_v4 =
      rows::address_test(sign, address) == rows::AddressTest::kOrder && address.find(':') == address.npos;
  if (!is_v4) return refuse_address_test(in);
  if (!is_untyped(in[0])) return compare(in[0], sign, in[2]);
  return call(Type::kBoolean, "compare_with_ipv4", {in[0].argument(), python_str(sign), in[2].code});
}

constexpr Function kComparisonFunctions[] = {
    {"=", [](Arguments in) { return compare(in[0], "=", in[1]); }},
    {"!=", [](Arguments in) { return compare(in[0], "!=", in[1]); }},
    {"<", [](Arguments in) { return compare(in[0], "<", in[1]); }},
    {"<=", [](Arguments in) { return compare(in[0], "<=", in[1]); }},
    {">", [](Arguments in) { return compare(in[0], ">", in[1]); }},
    {">=", [](Arguments in) { return compare(in[0], ">=", in[1]); }},
    {"in", test_membership},
    {"enclosing_range", refuse_address_test},
    {"order_addresses", order_addresses},
    {"not", logical_not},
    {"is_null", test_null},
    {"is_distinct_from", test_distinct},
    {"nullif", null_if_equal},
    {"greatest", [](Arguments in) { return extreme_argument(true, in); }},
    {"least", [](Arguments in) { return extreme_argument(false, in); }},
};
}  // namespace

StatusOr<Value> compare(const Value& left, std::string_view sign, const Value& right, std::string_view error) {
  if (left.type == Type::kNull || right.type == Type::kNull) return as_boolean({});
  if (precedence(left) > precedence(right)) return compare(right, mirrored(sign), left, error);
  if (share_collation({{left, right}})) return compare_collated(left, sign, right);
  RS_ASSIGN_OR_RETURN(holds, compare_by_type(left, sign, right, error));
  if (!tests_equality(sign) || !may_be_booleans(left, right)) return holds;
  const std::string text = constant_text(right).value_or("");
  const Value truth =
      constant_of(rows::without_spelling(rows::as_boolean(rows::Value::of_text(text)).value_or(rows::Value())));
  const Value of_boolean = native(cast_to(Type::kBoolean, left, "boolean"), sign, truth);
  return computed(Type::kBoolean, absl::StrCat("F.when(is_json_boolean(", left.code, "), ", of_boolean.code,
                                               ").otherwise(", holds.code, ")"));
}

std::span<const Function> comparison_functions() { return kComparisonFunctions; }
}  // namespace rs::spark
