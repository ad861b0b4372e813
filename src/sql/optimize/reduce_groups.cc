#include "sql/optimize/reduce_groups.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/rules.h"

namespace rs::sql {
namespace {
constexpr double kFewestRows = 100'000;  // For a smaller input of an aggregate, further tasks cost more than they save.
constexpr double kLargestShare = 0.2;    // Of the rows of its table that the other input may have.

using KeyPairs = std::vector<std::pair<Expr, Expr>>;  // The second of each is a value of the other input.

// Returns the rows of `input` that have a match in `other`, or null if finding them would not pay.
// It looks for them as early as it can, before the joins that only this input uses.
RelationPtr matching_rows(const RelationPtr& input, const KeyPairs& keys, const RelationPtr& other,
                          const std::map<const Relation*, int>& consumers, PlanBuilder* builder) {
  if (keys.empty() || input->rows < kFewestRows || input->rows < other->rows / kLargestShare) return nullptr;
  const auto uses = consumers.find(input.get());
  const bool enters_join = builder->rules->uses_statistics && input->kind == Relation::Kind::kJoin &&
                           input->join == JoinKind::kInner && uses != consumers.end() && uses->second == 1;
  for (size_t side = 0; side < 2 && enters_join; ++side) {
    const ColumnSet columns = columns_of(*input->inputs[side]);
    if (!std::ranges::all_of(keys, [&](const auto& key) { return uses_only(key.first, columns); })) continue;
    std::vector<RelationPtr> inputs = input->inputs;
    inputs[side] = matching_rows(inputs[side], keys, other, consumers, builder);
    if (inputs[side] != nullptr) return builder->with_inputs(*input, std::move(inputs));
  }
  // The copies have ids of their own, because the input may share a view with the other side.
  std::vector<Output> copies;
  std::vector<Expr> conditions;
  for (const auto& [own, of_other] : keys)
    conditions.push_back(test_expr("=", {own, builder->define(of_other, &copies)}));
  return builder->join(JoinKind::kSemi, input, builder->project(other, std::move(copies)), conditions, input->at);
}

// Returns null unless `relation` is such an aggregate, perhaps after filters and projections.
RelationPtr reduced(const RelationPtr& relation, KeyPairs keys, const RelationPtr& other,
                    const std::map<const Relation*, int>& consumers, PlanBuilder* builder) {
  using enum Relation::Kind;
  const auto uses = consumers.find(relation.get());
  if (uses == consumers.end() || uses->second > 1) return nullptr;
  if (relation->kind != kFilter && relation->kind != kProject && relation->kind != kAggregate) return nullptr;
  if (relation->kind != kFilter) {
    const Substitution definitions = definitions_of(relation->outputs);
    std::erase_if(keys, [&](auto& key) { return !key.first.is_column() || !definitions.contains(key.first.column); });
    for (auto& key : keys) key.first = definitions.at(key.first.column);
  }
  const RelationPtr& input = relation->input();
  if (relation->kind != kAggregate) {
    const RelationPtr changed = reduced(input, std::move(keys), other, consumers, builder);
    return changed == nullptr ? nullptr : builder->with_inputs(*relation, {changed});
  }
  const RelationPtr fewer = matching_rows(input, keys, other, consumers, builder);
  return fewer == nullptr ? nullptr : builder->with_inputs(*relation, {fewer});
}
}  // namespace

Relation with_fewer_groups(Relation join, const std::map<const Relation*, int>& consumers, PlanBuilder* builder) {
  RS_CHECK(join.kind == Relation::Kind::kJoin, "only a join has two sides");
  if (join.is_live || join.has_windows) return join;
  for (size_t side = join.join == JoinKind::kInner ? 0 : 1; side < 2; ++side) {
    const RelationPtr other = join.inputs[1 - side];
    if (other->rows > other->table_rows * kLargestShare) continue;
    const JoinConditions split = split_conditions(join.conditions, columns_of(*join.inputs[side]), columns_of(*other));
    RelationPtr changed = reduced(join.inputs[side], split.keys, other, consumers, builder);
    // Lowering groups the right input of such a join by its keys, unless the verb can test for a match.
    const bool tests_existence = join.join == JoinKind::kSemi || join.join == JoinKind::kAnti;
    if (changed == nullptr && tests_existence && split.others.empty() && !builder->may_wait_for_right(join))
      changed = matching_rows(join.inputs[side], split.keys, other, consumers, builder);
    if (changed != nullptr) {
      join.inputs[side] = std::move(changed);
      break;
    }
  }
  return join;
}
}  // namespace rs::sql
