#include "sql/released/untyped_functions.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/check.h"
#include "rows/functions/function.h"
#include "sql/algebra/keys.h"
#include "sql/released/prefixed_keys.h"

namespace rs::sql::released {
namespace {
// These are the only types that those releases told apart. kFixedPoint has the same number of places in all values.
enum class Family : uint8_t {
  kAny,
  kNull,
  kBoolean,
  kInteger,
  kFixedPoint,
  kDecimal,
  kFloat,
  kText,
  kDate,
  kTimestamp,
  kInterval
};

bool is_of_numbers(Family family) { return family >= Family::kInteger && family <= Family::kFloat; }

const std::vector<DataType>& types_of_families() {
  static const std::vector<DataType> kTypes = {
      types::kAny,     types::kNull,   types::kBoolean, types::kBigint, DataType::decimal(kDecimalTypeDigits, 1),
      types::kNumeric, types::kDouble, types::kText,    types::kDate,   types::kTimestampUtc,
      types::kDuration};
  return kTypes;
}

const DataType& type_of(Family family) { return types_of_families().at(static_cast<size_t>(family)); }

Family family_of(const Expr& value) {
  if (value.type.is_integer()) return Family::kInteger;
  if (value.type.kind == TypeKind::kDecimal) return value.type.is_numeric() ? Family::kDecimal : Family::kFixedPoint;
  const std::vector<DataType>& all = types_of_families();
  const auto found = std::ranges::find(all, value.type.kind, &DataType::kind);
  return found == all.end() ? Family::kAny : static_cast<Family>(found - all.begin());
}

bool is_among(const std::string& name, std::initializer_list<std::string_view> names) {
  return std::ranges::count(names, std::string_view(name)) > 0;
}

Family unified_family(const std::vector<Expr*>& values) {
  std::set<Family> types;
  for (const Expr* value : values)
    if (family_of(*value) != Family::kNull) types.insert(family_of(*value));
  if (types.empty()) return Family::kNull;
  const Family least = *types.begin(), most = *types.rbegin();
  if (least == most) return least == Family::kFixedPoint ? Family::kDecimal : least;
  const bool are_numbers = is_of_numbers(least) && is_of_numbers(most);
  if (are_numbers && most != Family::kFloat) return Family::kDecimal;
  if (!are_numbers && (least != Family::kDate || most != Family::kTimestamp)) return Family::kAny;
  for (Expr* value : values)
    if (family_of(*value) != most)
      *value = call_expr(are_numbers ? "cast_float" : "cast_time", type_of(most), {std::move(*value)});
  RS_CHECK(family_of(*values.front()) == most, "all values have one type");
  return most;
}

// True if the call compares only texts, and the verbs would not do so by bytes.
bool needs_bytes(const std::string& name, const std::vector<Expr>& arguments) {
  const bool tests_equality = is_among(name, {"=", "!=", "in", "is_distinct_from", "nullif"});
  if (!tests_equality && !is_among(name, {"<", "<=", ">", ">=", "greatest", "least"})) return false;
  const auto is_text = [](const Expr& value) {
    return family_of(value) == Family::kText || family_of(value) == Family::kNull;
  };
  if (arguments.size() < 2 || !std::ranges::all_of(arguments, is_text)) return false;
  return !tests_equality || !std::all_of(arguments.begin() + 1, arguments.end(), equals_only_itself);
}

Family arithmetic_family(const std::string& name, Family a, Family b) {
  using enum Family;
  if (a == kNull || b == kNull) return kNull;
  if (is_of_numbers(a) && is_of_numbers(b)) {
    if (name == "/" || (name == "//" && std::max(a, b) != kInteger)) return kFloat;
    return std::max(a, b);
  }
  const auto is_time = [](Family type) { return type == kDate || type == kTimestamp; };
  if (is_time(a) && is_time(b)) return kInterval;
  if ((is_time(a) && b == kInterval) || (a == kInterval && is_time(b))) return kTimestamp;
  if (name != "/" && name != "//" && a == kInterval && b == kInterval) return kInterval;
  return (a == kInterval && is_of_numbers(b)) || (is_of_numbers(a) && b == kInterval) ? kInterval : kAny;
}

Family declared_result(const std::string& name, const std::vector<Expr>& arguments) {
  if (name.ends_with("cast_integer")) return Family::kInteger;
  if (name.ends_with("cast_decimal")) return arguments.size() > 1 ? Family::kFixedPoint : Family::kDecimal;
  if (name.ends_with("cast_date") || name == "date") return Family::kDate;
  const rows::Function* function = rows::find_function(name);
  switch (function != nullptr ? function->result.value_or(rows::Type::kJson) : rows::Type::kJson) {
    case rows::Type::kBoolean:
      return Family::kBoolean;
    case rows::Type::kInteger:
      return Family::kInteger;
    case rows::Type::kFloat:
      return Family::kFloat;
    case rows::Type::kText:
      return Family::kText;
    case rows::Type::kTime:
      return Family::kTimestamp;
    case rows::Type::kDuration:
      return Family::kInterval;
    default:
      return Family::kAny;
  }
}

Family result_family(const std::string& name, std::vector<Expr>* arguments) {
  if (arguments->empty()) return declared_result(name, *arguments);
  const Family first = family_of(arguments->front());
  if (arguments->size() == 2 && is_among(name, {"+", "-", "*", "/", "//", "%"}))
    return arithmetic_family(name, first, family_of(arguments->back()));
  if (is_among(name, {"negate", "abs"})) return first == Family::kText ? Family::kAny : first;
  if (name == "nullif") return first;
  if (is_among(name, {"round", "floor", "ceil", "trunc"}) && is_of_numbers(first))
    return first == Family::kFixedPoint ? Family::kDecimal : first;
  if (!is_among(name, {"greatest", "least", "coalesce", "case"})) return declared_result(name, *arguments);
  std::vector<Expr*> results;
  for (size_t i = 0; i < arguments->size(); ++i)
    if (name != "case" || i % 2 == 1 || i + 1 == arguments->size()) results.push_back(&(*arguments)[i]);
  return unified_family(results);
}

// A date counts in days. The difference of columns without a type does so in the rows in which both spell dates.
std::optional<Expr> date_arithmetic(const std::string& name, std::vector<Expr> operands) {
  if (operands.size() != 2 || (name != "+" && name != "-")) return std::nullopt;
  if (name == "+" && family_of(operands[1]) == Family::kDate) std::swap(operands[0], operands[1]);
  const auto is_untyped = [](const Expr& value) { return family_of(value) == Family::kAny && value.is_column(); };
  const auto may_be_date = [&](const Expr& value) { return family_of(value) == Family::kDate || is_untyped(value); };
  if (name == "-" && std::ranges::all_of(operands, may_be_date) && std::ranges::any_of(operands, is_untyped)) {
    std::vector<Expr> tests;
    for (const Expr& value : operands)
      if (is_untyped(value))
        tests.push_back(test_expr("like", {call_expr("cast_text", types::kText, {value}),
                                           literal_expr(type_of(Family::kText), "____-__-__")}));
    const Expr days = call_expr("date_diff", type_of(Family::kInteger),
                                {literal_expr(type_of(Family::kText), "day"), operands[1], operands[0]});
    return call_expr("case", type_of(Family::kAny),
                     {all_of(std::move(tests)), days, call_expr(name, type_of(Family::kAny), operands)});
  }
  if (family_of(operands[0]) != Family::kDate) return std::nullopt;
  if (name == "-" && family_of(operands[1]) == Family::kDate)
    return call_expr("date_diff", type_of(Family::kInteger),
                     {literal_expr(type_of(Family::kText), "day"), operands[1], operands[0]});
  if (family_of(operands[1]) != Family::kInteger) return std::nullopt;
  const Expr days =
      call_expr("*", type_of(Family::kInterval), {operands[1], literal_expr(type_of(Family::kInterval), "1d")});
  return call_expr("cast_date", type_of(Family::kDate),
                   {call_expr(name, type_of(Family::kTimestamp), {operands[0], days})});
}
}  // namespace

Expr bind_call(std::string name, std::vector<Expr> arguments, const CallCheck& check) {
  if (std::optional<Expr> result = date_arithmetic(name, arguments)) return *std::move(result);
  const bool compares_bytes = needs_bytes(name, arguments);
  if (compares_bytes) std::ranges::transform(arguments, arguments.begin(), with_prefix);
  const Family family = result_family(name, &arguments);
  Expr call = call_expr(std::move(name), type_of(family), std::move(arguments));
  check(&call);
  return compares_bytes ? without_prefix(std::move(call)) : std::move(call);
}

DataType unify(const std::vector<Expr*>& values) { return type_of(unified_family(values)); }

DataType aggregate_type(const std::string& name, const std::vector<Expr>& arguments) {
  if (name.starts_with("count") || name == "approx_distinct") return types::kBigint;
  if (name == "string_agg") return types::kText;
  const DataType& argument = arguments.at(0).type;
  if (name == "list" || name == "median" || name.find("quantile") != std::string::npos) return types::kAny;
  if (name == "sum") return argument.is_number() || argument.is_interval() ? argument : types::kAny;
  const bool is_statistic = name == "avg" || name.starts_with("stddev") || name.starts_with("var");
  return !is_statistic ? argument : argument.is_number() ? types::kDouble : types::kAny;
}

DataType column_type(const DataType& declared) {
  const bool is_known = (declared.is_number() && !declared.is_floating() && !declared.is_numeric()) ||
                        declared.kind == TypeKind::kBoolean || declared.kind == TypeKind::kText ||
                        declared.kind == TypeKind::kDate;
  return is_known ? type_of(family_of(column_expr(0, declared))) : types::kAny;
}
}  // namespace rs::sql::released
