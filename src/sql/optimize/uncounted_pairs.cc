#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "sql/optimize/optimize.h"

namespace rs::sql {
namespace {
// What all consumers of a relation need from it.
struct RowUse {
  ColumnSet columns;
  bool counts_rows = false;  // Two rows with the same values in those columns have another effect than one.
};

bool ignores_repeats(const Call& call) { return call.is_extreme() || call.function == "count_distinct"; }

// Returns the side of the join that a semi join can give instead, if that has far fewer rows.
std::optional<size_t> only_used_side(const Relation& join, const RowUse& use, const PlanBuilder& builder) {
  if (join.kind != Relation::Kind::kJoin || join.join != JoinKind::kInner || use.counts_rows ||
      !builder.may_wait_for_right(join))
    return std::nullopt;
  const ColumnSet columns[] = {columns_of(*join.inputs[0]), columns_of(*join.inputs[1])};
  if (split_conditions(join.conditions, columns[0], columns[1]).keys.empty()) return std::nullopt;
  for (size_t side = 0; side < 2; ++side)
    if (std::ranges::includes(columns[side], use.columns) && join.rows > 2 * join.inputs[side]->rows) return side;
  return std::nullopt;
}

RowUse use_of_inputs(Relation relation, const RowUse& use) {
  using enum Relation::Kind;
  RowUse below = use;
  if (relation.kind == kProject)
    std::erase_if(relation.outputs, [&use](const Output& output) { return !use.columns.contains(output.id); });
  if (relation.kind == kProject || relation.kind == kAggregate || relation.kind == kRecursion) below.columns.clear();
  for_each_expr(&relation, [&below](const Expr* value) { add_columns(*value, &below.columns); });
  if (relation.kind == kAggregate)
    below.counts_rows = !std::ranges::all_of(relation.calls, ignores_repeats);
  else if (relation.kind != kProject && relation.kind != kFilter && relation.kind != kJoin && relation.kind != kUnion)
    below.counts_rows = true;
  return below;
}
}  // namespace

void test_uncounted_pairs(std::vector<RelationPtr>* roots, PlanBuilder* builder) {
  if (!builder->optimizes || !builder->has_join_types || builder->failed()) return;
  const std::vector<RelationPtr> order = in_dependency_order(*roots);
  std::map<const Relation*, RowUse> uses;
  std::map<const Relation*, size_t> kept_sides;
  for (const RelationPtr& root : *roots) uses[root.get()] = {columns_of(*root), true};
  for (const RelationPtr& relation : std::views::reverse(order)) {
    const std::optional<size_t> kept = only_used_side(*relation, uses[relation.get()], *builder);
    if (kept) kept_sides[relation.get()] = *kept;
    const RowUse below = use_of_inputs(*relation, uses[relation.get()]);
    for (size_t side = 0; side < relation->inputs.size(); ++side) {
      RowUse& use = uses[relation->inputs[side].get()];
      const bool is_only_tested = side == 1 && (relation->join == JoinKind::kSemi || relation->join == JoinKind::kAnti);
      use.counts_rows |= below.counts_rows && !is_only_tested;
      for (const ColumnId id : columns_of(*relation->inputs[side]))
        if (below.columns.contains(id)) use.columns.insert(id);
    }
  }
  std::map<const Relation*, RelationPtr> replaced;
  for (const RelationPtr& relation : order) {
    std::vector<RelationPtr> inputs;
    for (const RelationPtr& input : relation->inputs) inputs.push_back(replaced.at(input.get()));
    RelationPtr& result = replaced[relation.get()];
    const auto kept = kept_sides.find(relation.get());
    if (kept == kept_sides.end()) {
      result = inputs == relation->inputs ? relation : builder->with_inputs(*relation, inputs);
      continue;
    }
    const RelationPtr& tested = inputs[1 - kept->second];
    std::vector<Output> unused;  // Projections may name these columns, but nothing computes their values.
    for (const ColumnId id : columns_of(*tested)) unused.push_back({id, Expr()});
    result = builder->extend(
        builder->join(JoinKind::kSemi, inputs[kept->second], tested, relation->conditions, relation->at), unused);
  }
  for (RelationPtr& root : *roots) root = replaced.at(root.get());
}
}  // namespace rs::sql
