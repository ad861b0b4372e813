// Full and as-of joins.
#include <utility>

#include "sql/algebra/keys.h"
#include "sql/algebra/rewrites.h"
#include "sql/algebra/union_sides.h"

namespace rs::sql {
std::optional<Inequality> inequality_of(const Expr& condition, const ColumnSet& left, const ColumnSet& right) {
  const bool is_less = condition.is_call("<") || condition.is_call("<=");
  if (!is_less && !condition.is_call(">") && !condition.is_call(">=")) return std::nullopt;
  const std::vector<Expr>& sides = condition.arguments;
  const size_t first = uses_any(sides[0], left) ? 0 : 1;
  if (uses_any(sides[first], right) || uses_any(sides[1 - first], left)) return std::nullopt;
  return Inequality{sides[first], sides[1 - first], is_less == (first == 1), condition.text.size() == 1};
}

RelationPtr full_join(const RelationPtr& left, const RelationPtr& right, const std::vector<Expr>& conditions,
                      uint32_t at, Substitution* columns, PlanBuilder* builder) {
  UnionSides sides;
  for (const ColumnId id : columns_of(*left)) (*columns)[id] = sides.add(builder->column(id), {}, builder);
  for (const ColumnId id : columns_of(*right))
    (*columns)[id] = sides.add(builder->column(id), builder->column(id), builder);
  return builder->unite(builder->project(builder->join(JoinKind::kLeft, left, right, conditions, at), sides.first),
                        builder->project(builder->join(JoinKind::kAnti, right, left, conditions, at), sides.second),
                        at);
}

// The rows of both inputs are put in the order of time, and each left row takes the values of the last right row.
RelationPtr asof_join(JoinKind kind, const RelationPtr& left, const RelationPtr& right,
                      const std::vector<Expr>& conditions, uint32_t at, Substitution* columns, PlanBuilder* builder) {
  const ColumnSet of_left = columns_of(*left), of_right = columns_of(*right);
  const JoinConditions split = split_conditions(conditions, of_left, of_right);
  const std::optional<Inequality> times =
      split.others.size() == 1 ? inequality_of(split.others[0], of_left, of_right) : std::nullopt;
  if (!times || kind > JoinKind::kLeft) {
    builder->fail(at, "ASOF JOIN and ASOF LEFT JOIN take equalities and exactly one inequality",
                  "write a ASOF JOIN b ON a.id = b.id AND a.time >= b.time");
    return left;
  }
  UnionSides sides;
  Relation over{.kind = Relation::Kind::kOver, .at = at};
  std::vector<Expr> known = {is_not_null(times->right)};
  for (const auto& [left_key, right_key] : split.keys) {
    over.partition.push_back(
        sides.add(builder->keys().match_key(left_key), builder->keys().match_key(right_key), builder));
    known.push_back(is_not_null(builder->keys().key_or_null(right_key)));
  }
  const Expr time = sides.add(times->left, times->right, builder);
  const Expr side = sides.add(integer_expr(times->is_strict ? 0 : 2), integer_expr(1), builder);
  const Expr is_right = test_expr("=", {side, integer_expr(1)});
  over.order = {{time, !times->looks_back, true}, {side}};  // A row without a time precedes all that it could match.
  const auto last_right = [&](const Expr& value) {
    const Expr result = builder->new_column(builder->facts(value.column).name, value.type);
    over.calls.push_back(
        {.id = result.column, .function = "last_value", .arguments = {value}, .filter = {is_right}, .frame = Frame()});
    return result;
  };
  for (const ColumnId id : of_left) {
    const bool is_time = times->left == builder->column(id);  // It keeps its watermark.
    (*columns)[id] = is_time ? time : sides.add(builder->column(id), {}, builder);
  }
  for (const ColumnId id : of_right) (*columns)[id] = last_right(sides.add({}, builder->column(id), builder));
  std::vector<Expr> kept = {test_expr("not", {is_right})};
  if (kind == JoinKind::kInner) kept.push_back(is_not_null(last_right(side)));
  over.inputs = {builder->unite(builder->project(left, sides.first),
                                builder->project(builder->filter(right, known), sides.second), at)};
  return builder->filter(builder->make(std::move(over)), std::move(kept));
}
}  // namespace rs::sql
