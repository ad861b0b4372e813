#include "sql/released/known_flow.h"

#include <algorithm>

namespace rs::sql::released {
namespace {
// It expected corrections even where no row can be late.
bool takes_late_rows(const RelationPtr& relation) {
  return relation->kind == Relation::Kind::kTimeWindow && relation->is_live &&
         relation->window.options.contains("late");
}
}  // namespace

Flow known_flow(Flow flow, const RelationPtr& relation, const JoinTimes& join_times, const PlanBuilder& builder) {
  if (std::ranges::any_of(in_dependency_order({relation}), takes_late_rows)) return {.changes = true};
  std::erase_if(flow.times, [&](ColumnId id) { return !is_stated_time(id, *relation, join_times); });
  std::erase_if(flow.bounds, [&](ColumnId id) { return !builder.facts(id).bounds; });
  return flow;
}
}  // namespace rs::sql::released
