#include "sql/bind/functions.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "rows/expr/bind.h"
#include "rows/expr/caret.h"
#include "rows/functions/function.h"
#include "rows/value/convert.h"
#include "rows/value/reading.h"
#include "sql/algebra/keys.h"

namespace rs::sql {
namespace {
bool is_one_of(const std::string& name, std::initializer_list<std::string_view> names) {
  return std::ranges::count(names, std::string_view(name)) > 0;
}

void check_call(Expr call, PlanBuilder* builder) {
  for (Expr& argument : call.arguments)
    if (!uses_only(argument, {}) || uses_now(argument)) argument = column_expr(0, Type::kAny);
  const std::string text = expr_text(call, [](const Expr&) { return "x"; });
  const StatusOr<rows::Syntax> tree = rows::parse_expression(text);
  const rows::Scope scope{.column = [](const rows::Syntax&) { return rows::BoundColumn(); }};
  const Status status = tree.ok() ? rows::bind_expression(*tree, text, scope).status() : tree.status();
  if (const std::optional<rows::PlacedError> error = rows::placed_error(status))
    builder->fail(call.at, error->message, error->next);
  builder->spend(text.size() / 16, call.at);
}

// The verbs find such a text equal to itself alone.
bool is_plain_word(const Expr& value) {
  return value.is_literal() && value.text.find('/') == value.text.npos &&
         !rows::may_equal_other_text(rows::read_value(rows::Value::of_text(value.text))) &&
         !rows::is_missing_text(value.text);
}

// True if the call compares only texts, and the verbs would not do so by bytes.
bool needs_bytes(const std::string& name, const std::vector<Expr>& arguments) {
  const bool tests_equality = is_one_of(name, {"=", "!=", "in", "is_distinct_from", "nullif"});
  if (!tests_equality && !is_one_of(name, {"<", "<=", ">", ">=", "greatest", "least"})) return false;
  const auto is_text = [](const Expr& value) { return value.type == Type::kText || value.type == Type::kNull; };
  if (arguments.size() < 2 || !std::ranges::all_of(arguments, is_text)) return false;
  return !tests_equality || !std::all_of(arguments.begin() + 1, arguments.end(), is_plain_word);
}

Type arithmetic_type(const std::string& name, Type a, Type b) {
  using enum Type;
  if (a == kNull || b == kNull) return kNull;
  if (is_number(a) && is_number(b)) {
    if (name == "/" || (name == "//" && std::max(a, b) != kInteger)) return kFloat;
    return std::max(a, b);
  }
  const auto is_time = [](Type type) { return type == kDate || type == kTimestamp; };
  if (is_time(a) && is_time(b)) return kInterval;
  if ((is_time(a) && b == kInterval) || (a == kInterval && is_time(b))) return kTimestamp;
  if (name != "/" && name != "//" && a == kInterval && b == kInterval) return kInterval;
  return (a == kInterval && is_number(b)) || (is_number(a) && b == kInterval) ? kInterval : kAny;
}

Type declared_result(const std::string& name, const std::vector<Expr>& arguments) {
  if (name.ends_with("cast_integer")) return Type::kInteger;
  if (name.ends_with("cast_decimal")) return arguments.size() > 1 ? Type::kFixedPoint : Type::kDecimal;
  if (name.ends_with("cast_date") || name == "date") return Type::kDate;
  const rows::Function* function = rows::find_function(name);
  switch (function != nullptr ? function->result.value_or(rows::Type::kJson) : rows::Type::kJson) {
    case rows::Type::kBoolean:
      return Type::kBoolean;
    case rows::Type::kInteger:
      return Type::kInteger;
    case rows::Type::kFloat:
      return Type::kFloat;
    case rows::Type::kText:
      return Type::kText;
    case rows::Type::kTime:
      return Type::kTimestamp;
    case rows::Type::kDuration:
      return Type::kInterval;
    default:
      return Type::kAny;
  }
}

Type result_type(const std::string& name, std::vector<Expr>* arguments) {
  if (arguments->empty()) return declared_result(name, *arguments);
  const Type first = arguments->front().type;
  if (arguments->size() == 2 && is_one_of(name, {"+", "-", "*", "/", "//", "%"}))
    return arithmetic_type(name, first, arguments->back().type);
  if (is_one_of(name, {"negate", "abs"})) return first == Type::kText ? Type::kAny : first;
  if (name == "nullif") return first;
  if (is_one_of(name, {"round", "floor", "ceil", "trunc"}) && is_number(first))
    return first == Type::kFixedPoint ? Type::kDecimal : first;
  if (!is_one_of(name, {"greatest", "least", "coalesce", "case"})) return declared_result(name, *arguments);
  std::vector<Expr*> results;
  for (size_t i = 0; i < arguments->size(); ++i)
    if (name != "case" || i % 2 == 1 || i + 1 == arguments->size()) results.push_back(&(*arguments)[i]);
  return unify(results);
}

// Turns the pattern of PostgreSQL's to_timestamp(text, pattern) into a format of strptime().
Expr strptime_format(const Expr& pattern, PlanBuilder* builder) {
  constexpr std::pair<std::string_view, std::string_view> kFields[] = {
      {"YYYY", "%Y"}, {"MONTH", "%B"}, {"MON", "%b"}, {"MM", "%m"}, {"DDD", "%j"}, {"DD", "%d"}, {"HH24", "%H"},
      {"HH12", "%I"}, {"HH", "%I"},    {"MI", "%M"},  {"SS", "%S"}, {"AM", "%p"},  {"PM", "%p"}, {"%", "%%"}};
  const std::string text = absl::AsciiStrToUpper(pattern.text);
  bool is_known = pattern.is_literal() && pattern.type == Type::kText && text.find("SSSS") == text.npos;
  std::string format;
  for (std::string_view rest = text; is_known && !rest.empty();) {
    const auto field = std::ranges::find_if(kFields, [&](const auto& each) { return rest.starts_with(each.first); });
    const bool is_field = field != std::end(kFields);
    is_known = is_field || std::string_view(" -/.,:").find(rest[0]) != rest.npos;
    format += is_field ? field->second : rest.substr(0, 1);
    rest.remove_prefix(is_field ? field->first.size() : 1);
  }
  if (!is_known)
    builder->fail(pattern.at, "this pattern of to_timestamp is not supported",
                  "use a constant of YYYY, MM, Mon, Month, DD, HH24, HH12, AM, MI and SS, or call strptime");
  return literal_expr(Type::kText, format);
}

// A date counts in days. The difference of columns without a type does so in the rows in which both spell dates.
std::optional<Expr> date_arithmetic(const std::string& name, std::vector<Expr> operands) {
  if (operands.size() != 2 || (name != "+" && name != "-")) return std::nullopt;
  if (name == "+" && operands[1].type == Type::kDate) std::swap(operands[0], operands[1]);
  const auto is_untyped = [](const Expr& value) { return value.type == Type::kAny && value.is_column(); };
  const auto may_be_date = [&](const Expr& value) { return value.type == Type::kDate || is_untyped(value); };
  if (name == "-" && std::ranges::all_of(operands, may_be_date) && std::ranges::any_of(operands, is_untyped)) {
    std::vector<Expr> tests;
    for (const Expr& value : operands)
      if (is_untyped(value))
        tests.push_back(test_expr("like", {key_or_null(value), literal_expr(Type::kText, "____-__-__")}));
    const Expr days =
        call_expr("date_diff", Type::kInteger, {literal_expr(Type::kText, "day"), operands[1], operands[0]});
    return call_expr("case", Type::kAny, {all_of(std::move(tests)), days, call_expr(name, Type::kAny, operands)});
  }
  if (operands[0].type != Type::kDate) return std::nullopt;
  if (name == "-" && operands[1].type == Type::kDate)
    return call_expr("date_diff", Type::kInteger, {literal_expr(Type::kText, "day"), operands[1], operands[0]});
  if (operands[1].type != Type::kInteger) return std::nullopt;
  const Expr days = call_expr("*", Type::kInterval, {operands[1], literal_expr(Type::kInterval, "1d")});
  return call_expr("cast_date", Type::kDate, {call_expr(name, Type::kTimestamp, {operands[0], days})});
}
}  // namespace

Expr bind_literal(const Syntax& literal, PlanBuilder* builder) {
  if (literal.type == rows::Type::kNull) return {};
  if (literal.type == rows::Type::kBoolean) return boolean_expr(literal.text == "true");
  if (literal.type == rows::Type::kText) return literal_expr(Type::kText, literal.text);
  if (literal.type == rows::Type::kDuration) return literal_expr(Type::kInterval, literal.text);
  // The amount of an interval is any text in quotes.
  std::string digits = literal.text;
  const std::optional<rows::Value> number = rows::as_number(rows::Value::of_text(literal.text));
  if (digits.find_first_not_of("0123456789.eE+-") != digits.npos || !number || number->is_null()) {
    builder->fail(literal.at, "`" + literal.text + "` is not a number",
                  "write INTERVAL '5' MINUTE or INTERVAL '5 min'");
    return {};
  }
  const size_t sign = digits.starts_with('-') ? 1 : 0;
  while (digits.size() > sign + 1 && digits[sign] == '0' && std::isdigit(digits[sign + 1]) != 0) digits.erase(sign, 1);
  if (number->type == rows::Type::kFloat) return literal_expr(Type::kFloat, digits);
  return literal_expr(digits.find_first_of(".eE") == digits.npos ? Type::kInteger : Type::kFixedPoint, digits);
}

Expr bind_function(std::string name, std::vector<Expr> arguments, uint32_t at, PlanBuilder* builder) {
  if (name == "field")
    builder->fail(at, "`field` is not supported in SQL", "name the field in the source: 'file:a | set x = field(3)'");
  if ((name == "now" || name == "current_timestamp") && arguments.empty()) {
    Expr now = call_expr("now", Type::kTimestamp, {});
    now.at = at;
    return now;
  }
  if (name == "mod" && arguments.size() == 2) name = "%";
  if (name == "nvl") name = "coalesce";
  if (name == "to_timestamp" && arguments.size() == 2) {
    name = "strptime";
    arguments[1] = strptime_format(arguments[1], builder);
  }
  if (std::optional<Expr> result = date_arithmetic(name, arguments)) return *std::move(result);

  const bool compares_bytes = needs_bytes(name, arguments);
  if (compares_bytes) std::ranges::transform(arguments, arguments.begin(), by_bytes);
  const Type type = result_type(name, &arguments);
  Expr call = call_expr(std::move(name), type, std::move(arguments));
  call.at = at;
  if (!builder->failed()) check_call(call, builder);
  return compares_bytes ? from_bytes(std::move(call)) : std::move(call);
}

Type unify(const std::vector<Expr*>& values) {
  std::set<Type> types;
  for (const Expr* value : values)
    if (value->type != Type::kNull) types.insert(value->type);
  if (types.empty()) return Type::kNull;
  const Type least = *types.begin(), most = *types.rbegin();
  if (least == most) return least == Type::kFixedPoint ? Type::kDecimal : least;
  const bool are_numbers = is_number(least) && is_number(most);
  if (are_numbers && most != Type::kFloat) return Type::kDecimal;
  if (!are_numbers && (least != Type::kDate || most != Type::kTimestamp)) return Type::kAny;
  for (Expr* value : values)
    if (value->type != most) *value = call_expr(are_numbers ? "cast_float" : "cast_time", most, {std::move(*value)});
  RS_CHECK(values.front()->type == most, "all values have one type");
  return most;
}
}  // namespace rs::sql
