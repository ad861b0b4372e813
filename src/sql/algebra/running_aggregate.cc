#include "sql/algebra/running_aggregate.h"

#include <algorithm>
#include <optional>

#include "sql/algebra/comparisons.h"
#include "sql/algebra/union_sides.h"

namespace rs::sql {
namespace {
// A sort accepts a word among sampled numbers, but the inequality must refuse it. This test compares the bound of a row
// with both extremes of its partition, and is true unless one of them is null.
Expr is_comparable(const Expr& bound, const Expr& of_subquery, Relation* over, PlanBuilder* builder) {
  std::vector<Expr> tests;
  for (const char* function : {"min", "max"}) {
    const Expr extreme = builder->new_column(function, of_subquery.type);
    over->calls.push_back({.id = extreme.column,
                           .function = function,
                           .arguments = {of_subquery},
                           .frame = Frame{.end = {rows::FrameBound::Kind::kUnboundedFollowing}}});
    tests.push_back(is_not_null(test_expr("<", {bound, extreme})));
  }
  return all_of(std::move(tests));
}

// Keeps the rows that lie in the range of some row of the domain. An expression must not fail on any other.
RelationPtr matched_rows(const Domain& domain, const RowsInRange& rows, uint32_t at, PlanBuilder* builder) {
  std::vector<Expr> conditions;
  for (const auto& [of_outer, of_inner] : rows.keys)
    conditions.push_back(test_expr("=", {substituted(of_outer, domain.columns), of_inner}));
  std::vector<Expr> operands = {substituted(rows.bound.left, domain.columns), rows.bound.right};
  if (rows.bound.looks_back) std::swap(operands[0], operands[1]);
  conditions.push_back(test_expr(rows.bound.is_strict ? "<" : "<=", std::move(operands)));
  return builder->join(JoinKind::kSemi, rows.relation, domain.relation, std::move(conditions), at);
}
}  // namespace

bool has_running_form(const Call& call) {
  return !call.is_distinct &&
         (call.is_extreme() || call.adds_values() || call.function == "count" || call.function == "count_if");
}

// As in an as-of join, the rows of both inputs are sorted together. Those of the domain have null arguments.
Domain running_aggregate(const Domain& domain, const RowsInRange& rows, const std::vector<Call>& calls, uint32_t at,
                         Substitution* results, PlanBuilder* builder) {
  UnionSides sides;
  Relation over{.kind = Relation::Kind::kOver, .at = at};
  const Keys keys = builder->keys();
  const Expr left = substituted(rows.bound.left, domain.columns), &right = rows.bound.right;
  std::vector<Expr> known = {is_not_null(right)};
  for (const auto& [of_outer, of_inner] : rows.keys) {
    over.partition.push_back(
        sides.add(keys.match_key(substituted(of_outer, domain.columns)), keys.match_key(of_inner), builder));
    known.push_back(is_not_null(keys.key_or_null(of_inner)));
  }
  const Expr bound = sides.add(left, right, builder);
  const Expr side = sides.add(integer_expr(rows.bound.is_strict ? 0 : 2), integer_expr(1), builder);
  over.order = {{bound, !rows.bound.looks_back, true}, {side}};  // A null bound precedes all rows, and so has none.
  std::optional<Expr> test;
  if (!left.is_call("collate") && !(left.type.is_final() && right.type.is_final()))
    test = is_comparable(bound, sides.add({}, right, builder), &over, builder);
  for (const Call& call : calls) {
    const Expr result = builder->new_column(builder->facts(call.id).name, builder->facts(call.id).type);
    const Expr argument = sides.add({}, call.arguments.empty() ? integer_expr(1) : call.arguments[0], builder);
    over.calls.push_back({.id = result.column, .function = call.function, .arguments = {argument}, .frame = Frame()});
    (*results)[call.id] = test ? only_if(*test, result) : result;
  }
  Substitution columns = domain.columns;
  for (auto& [id, value] : columns) value = sides.add(value, {}, builder);
  const RelationPtr input =
      std::ranges::all_of(calls, is_safe_call) ? rows.relation : matched_rows(domain, rows, at, builder);
  over.inputs = {builder->unite(builder->project(domain.relation, sides.first),
                                builder->project(builder->filter(input, known), sides.second), at)};
  return {builder->filter(builder->make(std::move(over)), {test_expr("!=", {side, integer_expr(1)})}), columns};
}

// The rows of each key are numbered in that order, so the first of a range is the one with the least number.
Domain first_row_in_range(const Domain& domain, RowsInRange rows, std::vector<SortKey> order, uint32_t at,
                          PlanBuilder* builder) {
  if (!std::ranges::all_of(order, is_safe_operand, &SortKey::value))
    rows.relation = matched_rows(domain, rows, at, builder);
  const Expr number = builder->new_column("row_number", types::kBigint);
  Relation over{.kind = Relation::Kind::kOver,
                .at = at,
                .inputs = {rows.relation},
                .calls = {{.id = number.column, .function = "row_number"}},
                .order = std::move(order)};
  for (const auto& [of_outer, of_inner] : rows.keys) over.partition.push_back(builder->keys().match_key(of_inner));
  rows.relation = builder->make(std::move(over));
  const Call least{.id = builder->new_column("min", types::kBigint).column, .function = "min", .arguments = {number}};
  Substitution results;
  Domain firsts = running_aggregate(domain, rows, {least}, at, &results, builder);
  std::vector<Expr> conditions = {test_expr("=", {results.at(least.id), number})};
  for (const auto& [of_outer, of_inner] : rows.keys)
    conditions.push_back(test_expr("=", {substituted(of_outer, firsts.columns), of_inner}));
  firsts.relation = builder->join(JoinKind::kInner, firsts.relation, rows.relation, std::move(conditions), at);
  return firsts;
}
}  // namespace rs::sql
