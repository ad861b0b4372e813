#include "sql/optimize/range_joins.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "absl/strings/str_format.h"
#include "sql/algebra/comparisons.h"
#include "sql/algebra/estimates.h"

namespace rs::sql {
namespace {
// Returns the input of the first argument, if each of the two arguments uses only one input, and they differ.
std::optional<size_t> side_of_first(const Expr& call, const ColumnSet& left, const ColumnSet& right) {
  if (call.arguments.size() != 2) return std::nullopt;
  const auto is_of = [](const Expr& value, const ColumnSet& side) {
    return uses_any(value, side) && uses_only(value, side);
  };
  if (is_of(call.arguments[0], left) && is_of(call.arguments[1], right)) return 0;
  return is_of(call.arguments[0], right) && is_of(call.arguments[1], left) ? std::optional<size_t>(1) : std::nullopt;
}

bool is_less(const Expr& condition) { return condition.is_call("<") || condition.is_call("<="); }
bool is_greater(const Expr& condition) { return condition.is_call(">") || condition.is_call(">="); }
bool is_comparison(const Expr& condition) {
  return is_less(condition) || is_greater(condition) || condition.is_call("in");
}

// abs(a - b) <= c implies that a lies between b - c and b + c. The width is a decimal, so that exact values stay exact,
// and its margin covers the rounding of floats.
void add_band(const Expr& condition, const ColumnSet& left, const ColumnSet& right, std::vector<Expr>* conditions) {
  if (!is_less(condition) && !is_greater(condition)) return;
  const Expr &distance = condition.arguments[is_less(condition) ? 0 : 1],
             &most = condition.arguments[is_less(condition) ? 1 : 0];
  if (!distance.is_call("abs") || !distance.arguments[0].is_call("-") || !uses_only(most, {})) return;
  const Expr& difference = distance.arguments[0];
  const auto is_plain_number = [](const Expr& value) {
    return value.type.is_number() && !value.has_type(TypeKind::kFloat);
  };
  if (!side_of_first(difference, left, right) || !std::ranges::all_of(difference.arguments, is_plain_number)) return;
  const double magnitude = constant_magnitude(most).value_or(HUGE_VAL);
  if (!most.type.is_number() || !(std::abs(magnitude) < 1e15)) return;
  const Expr width =
      literal_expr(DataType::decimal(22, 6), absl::StrFormat("%.6f", std::abs(magnitude) * 1.000000001 + 0.000001));
  const Expr &a = difference.arguments[0], &b = difference.arguments[1];
  conditions->push_back(test_expr(">=", {a, call_expr("-", types::kAny, {b, width})}));
  conditions->push_back(test_expr("<=", {a, call_expr("+", types::kAny, {b, width})}));
}

std::vector<Expr> with_bands(const std::vector<Expr>& conditions, const ColumnSet& left, const ColumnSet& right) {
  std::vector<Expr> all = conditions;
  for (const Expr& condition : conditions) add_band(condition, left, right, &all);
  return all;
}

// True if the condition may keep a row of one input from all pairs, as an equality does.
bool excludes_rows(const Expr& condition, const ColumnSet& left, const ColumnSet& right) {
  return condition.is_call("=") || condition.is_call("in") || uses_only(condition, left) || uses_only(condition, right);
}

// An operand is computed for all rows of its input, so it must not fail on a row that another condition excludes.
RelationPtr with_plain_comparisons(Relation join, PlanBuilder* builder) {
  const ColumnSet left = columns_of(*join.inputs[0]), right = columns_of(*join.inputs[1]);
  std::vector<Output> columns;
  for (const ColumnId id : columns_of(join)) columns.push_back({id, builder->column(id)});
  std::array<std::vector<Output>, 2> computed;
  join.conditions = with_bands(join.conditions, left, right);
  for (Expr& condition : join.conditions) {
    const std::optional<size_t> side = is_comparison(condition) ? side_of_first(condition, left, right) : std::nullopt;
    const bool is_guarded = std::ranges::any_of(
        join.conditions, [&](const Expr& other) { return &other != &condition && excludes_rows(other, left, right); });
    for (size_t i = 0; side && i < 2; ++i)
      if (Expr& value = condition.arguments[i]; !value.is_column() && (!is_guarded || cannot_fail(value)))
        value = builder->define(value, &computed[*side ^ i]);
  }
  if (computed[0].empty() && computed[1].empty()) return builder->make(std::move(join));
  for (const size_t side : {0, 1}) join.inputs[side] = builder->extend(join.inputs[side], std::move(computed[side]));
  return builder->project(builder->make(std::move(join)), std::move(columns));
}

// A key matches a code such as 007 only as text, but `=` compares it as a number. The terms of an OR must agree with
// their negations, so an equality of such values is written as IN, which is found by sorting.
std::vector<Expr> conjuncts_of_term(const Expr& term, const ColumnSet& left, const ColumnSet& right) {
  std::vector<Expr> conjuncts = conjuncts_of(term);
  const auto is_exact = [](const Expr& value) {
    return value.is_call("collate") || (value.type.is_final() && value.type.is_integer());
  };
  for (Expr& condition : conjuncts)
    if (condition.is_call("=") && side_of_first(condition, left, right) &&
        !std::ranges::all_of(condition.arguments, is_exact))
      condition.text = "in";
  return conjuncts;
}

bool finds_pairs(const std::vector<Expr>& conditions, const ColumnSet& left, const ColumnSet& right) {
  return !split_conditions(conditions, left, right).keys.empty() ||
         encloses_range(with_bands(conditions, left, right), left, right);
}

// Each term finds its own pairs, and leaves out those of the earlier terms.
RelationPtr union_of_terms(const Relation& join, const Expr& disjunction, PlanBuilder* builder) {
  const ColumnSet left = columns_of(*join.inputs[0]), right = columns_of(*join.inputs[1]);
  std::vector<Expr> rest = join.conditions;
  std::erase(rest, disjunction);
  RelationPtr pairs;
  for (const Expr& term : disjunction.arguments) {
    Relation part = join;
    part.conditions = conjuncts_of_term(term, left, right);
    part.conditions.insert(part.conditions.end(), rest.begin(), rest.end());
    const RelationPtr rows = with_plain_comparisons(std::move(part), builder);
    pairs = pairs == nullptr ? rows : builder->unite(pairs, rows, join.at);
    rest.push_back(test_expr("not", {test_expr("coalesce", {term, boolean_expr(false)})}));
  }
  return pairs;
}
}  // namespace

bool encloses_range(const std::vector<Expr>& conditions, const ColumnSet& left, const ColumnSet& right) {
  std::array<bool, 2> is_lesser = {};
  for (const Expr& condition : conditions) {
    const std::optional<size_t> side = is_comparison(condition) ? side_of_first(condition, left, right) : std::nullopt;
    if (side && !is_greater(condition)) is_lesser[*side] = true;
    if (side && !is_less(condition)) is_lesser[1 - *side] = true;
  }
  return is_lesser[0] && is_lesser[1];
}

RelationPtr with_ranges(Relation join, PlanBuilder* builder) {
  constexpr size_t kMostTerms = 8;
  constexpr double kFewestPairs = 10'000;  // For fewer, further joins cost more than they save.
  const ColumnSet left = columns_of(*join.inputs[0]), right = columns_of(*join.inputs[1]);
  const auto can_split = [&](const Expr& condition) {
    return condition.is_call("or") && condition.arguments.size() <= kMostTerms &&
           std::ranges::all_of(condition.arguments,
                               [&](const Expr& term) { return finds_pairs(conjuncts_of(term), left, right); });
  };
  if (!finds_pairs(join.conditions, left, right) && join.inputs[0]->rows * join.inputs[1]->rows >= kFewestPairs)
    if (const auto found = std::ranges::find_if(join.conditions, can_split); found != join.conditions.end())
      return union_of_terms(join, *found, builder);
  return with_plain_comparisons(std::move(join), builder);
}
}  // namespace rs::sql
