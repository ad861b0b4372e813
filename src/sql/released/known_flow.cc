#include "sql/released/known_flow.h"

#include <algorithm>

namespace rs::sql::released {
namespace {
// It followed the bounds of windows up to a join or a window function, and the left time of a join.
bool was_event_time(ColumnId id, const Relation& relation, const JoinTimes& join_times) {
  using enum Relation::Kind;
  if (relation.kind == kTimeWindow) return id == relation.window.start || id == relation.window.end;
  if (relation.kind == kJoin) return join_times.contains(&relation) && join_times.at(&relation) == id;
  if (relation.kind == kScan || relation.kind == kUnion || relation.kind == kOver) return false;
  if (relation.kind != kProject && relation.kind != kAggregate)
    return was_event_time(id, *relation.input(), join_times);
  const auto output = std::ranges::find(relation.outputs, id, &Output::id);
  return output != relation.outputs.end() && output->value.is_column() &&
         was_event_time(output->value.column, *relation.input(), join_times);
}

// It expected corrections even where no row can be late.
bool takes_late_rows(const RelationPtr& relation) {
  return relation->kind == Relation::Kind::kTimeWindow && relation->is_live &&
         relation->window.options.contains("late");
}
}  // namespace

Flow known_flow(Flow flow, const RelationPtr& relation, const JoinTimes& join_times, const PlanBuilder& builder) {
  if (std::ranges::any_of(in_dependency_order({relation}), takes_late_rows)) return {.changes = true};
  std::erase_if(flow.times, [&](ColumnId id) { return !was_event_time(id, *relation, join_times); });
  std::erase_if(flow.bounds, [&](ColumnId id) { return !builder.facts(id).bounds; });
  return flow;
}
}  // namespace rs::sql::released
