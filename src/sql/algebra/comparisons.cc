#include "sql/algebra/comparisons.h"

#include <algorithm>
#include <utility>

#include "base/rules.h"
#include "sql/algebra/estimates.h"

namespace rs::sql {
namespace {
// A comparison with a float rounds the other number, but keys and sorts keep all its digits.
bool is_rounded_for(const DataType& number, const DataType& other) {
  const bool is_narrow =
      number.kind == TypeKind::kInt8 || number.kind == TypeKind::kInt16 || number.kind == TypeKind::kInt32;
  return other.is_floating() && !number.is_floating() && !(is_narrow && other.kind == TypeKind::kDouble);
}
}  // namespace

bool derives_keys(const PlanBuilder& builder) {
  return builder.rules->derives_join_keys && builder.optimizes && builder.has_join_types;
}

// Equal lists or intervals may differ in their text, and a key lacks nanoseconds.
bool are_alike(const Expr& a, const Expr& b) {
  if (a.is_call("collate") || b.is_call("collate"))
    return a.text == b.text && a.arguments[1] == b.arguments[1] && !a.type.is_nested() && !b.type.is_nested();
  if (is_rounded_for(a.type, b.type) || is_rounded_for(b.type, a.type)) return false;
  const auto is_time = [](const Expr& value) {
    return value.has_type(TypeKind::kDate) || value.has_type(TypeKind::kTimestamp) ||
           value.has_type(TypeKind::kTimestampUtc);
  };
  const bool is_simple = a.has_type(TypeKind::kBoolean) || a.has_type(TypeKind::kTime);
  return (a.type.is_number() && b.type.is_number()) || (is_time(a) && is_time(b)) ||
         (is_simple && b.has_type(a.type.kind));
}

bool cannot_fail(const Expr& value) {
  if (uses_only(value, {})) return true;
  if (value.is_column()) return value.type.is_final();
  const bool keeps_type =
      underlying_column(value) && value.arguments[0].has_type(value.type.kind) && !value.has_type(TypeKind::kDecimal);
  return (keeps_type || value.is_call("+") || value.is_call("-")) && std::ranges::all_of(value.arguments, cannot_fail);
}

bool is_safe_operand(const Expr& operand) { return without_collation(operand).is_column() || cannot_fail(operand); }

bool is_safe_call(const Call& call) {
  const bool takes_words = call.is_extreme() || call.function == "count";
  return std::ranges::all_of(call.arguments, takes_words ? is_safe_operand : cannot_fail);
}

bool has_safe_outputs(const Relation& subquery) {
  const bool is_row_by_row = subquery.kind == Relation::Kind::kFilter || subquery.kind == Relation::Kind::kProject;
  if (subquery.outer.empty() || !is_row_by_row) return true;
  return std::ranges::all_of(subquery.outputs, is_safe_operand, &Output::value) && has_safe_outputs(*subquery.input());
}

const Expr& without_collation(const Expr& operand) {
  return operand.is_call("collate") ? operand.arguments[0] : operand;
}

Expr collated_like(const Expr& operand, Expr value) {
  if (!operand.is_call("collate")) return value;
  const DataType type = value.type;
  return call_expr("collate", type, {std::move(value), operand.arguments[1]});
}

Expr both_booleans() { return call_expr("cast_json", types::kAny, {text_expr("[false,true]")}); }

Expr null_safe_key(const Expr& operand, const PlanBuilder& builder, const std::optional<Expr>& is_present) {
  const Expr key = operand.is_literal() ? wrapped("canonical_key", operand) : builder.keys().match_key(operand);
  return builder.keys().identity_key(is_present ? only_if(*is_present, key) : key);
}
}  // namespace rs::sql
