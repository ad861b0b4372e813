#include "sql/algebra/relation.h"

#include <algorithm>
#include <set>

#include "base/check.h"

namespace rs::sql {
namespace {
void add_in_order(const RelationPtr& relation, std::set<const Relation*>* seen, std::vector<RelationPtr>* order) {
  if (!seen->insert(relation.get()).second) return;
  for (const RelationPtr& input : relation->inputs) add_in_order(input, seen, order);
  order->push_back(relation);
}
}  // namespace

Expr in_form_of_type(Expr value, bool is_cell) {
  const DataType type = value.type;
  const bool is_spelled = is_cell ? type.kind == TypeKind::kText || type.kind == TypeKind::kBoolean
                                  : type.is_final() && (type.is_floating() || type.kind == TypeKind::kInterval);
  if (!is_spelled) return value;
  value = conversion_expr("conform", std::move(value), {type.is_floating() ? TypeKind::kDouble : type.kind});
  value.type = type;
  return value;
}

JoinType type_of_verb(JoinKind kind) {
  RS_CHECK(kind != JoinKind::kRight && kind != JoinKind::kFull, "the binder has rewritten those");
  if (kind == JoinKind::kSemi) return JoinType::kSemi;
  if (kind == JoinKind::kAnti) return JoinType::kAnti;
  return kind == JoinKind::kLeft ? JoinType::kLeft : JoinType::kInner;
}

std::string join_name(JoinKind kind) {
  return kind == JoinKind::kInner ? "join" : std::string(word_of(type_of_verb(kind))) + " join";
}

ColumnSet columns_of(const Relation& relation) {
  using enum Relation::Kind;
  ColumnSet columns;
  if (relation.kind == kScan) {
    for (const auto& [id, path] : relation.scan->paths) columns.insert(id);
  } else if (relation.kind != kProject && relation.kind != kAggregate && relation.kind != kRecursion) {
    columns = columns_of(*relation.input());
  }
  if (relation.is_join() && relation.join <= JoinKind::kLeft) columns.merge(columns_of(*relation.inputs.at(1)));
  if (relation.kind == kTimeWindow) columns.insert({relation.window.start, relation.window.end});
  for (const Output& output : relation.outputs) columns.insert(output.id);
  for (const Call& call : relation.calls) columns.insert(call.id);
  return columns;
}

void for_each_expr(Relation* relation, const std::function<void(Expr*)>& visit) {
  for (Expr& condition : relation->conditions) visit(&condition);
  for (Output& output : relation->outputs) visit(&output.value);
  for (Expr& key : relation->partition) visit(&key);
  for (SortKey& key : relation->order) visit(&key.value);
  for (Call& call : relation->calls) {
    RS_CHECK(call.order.empty(), "the order of an aggregate has become a sort");
    for (Expr& argument : call.arguments) visit(&argument);
    for (Expr& condition : call.filter) visit(&condition);
  }
}

Substitution definitions_of(const std::vector<Output>& outputs) {
  Substitution definitions;
  for (const Output& output : outputs) definitions[output.id] = output.value;
  return definitions;
}

std::vector<RelationPtr> in_dependency_order(const std::vector<RelationPtr>& roots) {
  std::set<const Relation*> seen;
  std::vector<RelationPtr> order;
  for (const RelationPtr& root : roots) add_in_order(root, &seen, &order);
  return order;
}

bool reads_appended_rows(const std::vector<RelationPtr>& roots) {
  return std::ranges::any_of(in_dependency_order(roots),
                             [](const RelationPtr& step) { return step->is_live && !step->has_changes; });
}

std::map<const Relation*, int> count_consumers(const std::vector<RelationPtr>& roots) {
  std::map<const Relation*, int> counts;
  for (const RelationPtr& root : roots) ++counts[root.get()];
  for (const RelationPtr& relation : in_dependency_order(roots))
    for (const RelationPtr& input : relation->inputs) ++counts[input.get()];
  return counts;
}

JoinConditions split_conditions(const std::vector<Expr>& conditions, const ColumnSet& left, const ColumnSet& right) {
  JoinConditions split;
  const auto is_of = [](const Expr& value, const ColumnSet& side) {
    return uses_any(value, side) && uses_only(value, side);
  };
  for (const Expr& condition : conditions) {
    const std::vector<Expr>& sides = condition.arguments;
    if (condition.is_call("=") && is_of(sides[0], left) && is_of(sides[1], right))
      split.keys.emplace_back(sides[0], sides[1]);
    else if (condition.is_call("=") && is_of(sides[1], left) && is_of(sides[0], right))
      split.keys.emplace_back(sides[1], sides[0]);
    else
      split.others.push_back(condition);
  }
  return split;
}
}  // namespace rs::sql
