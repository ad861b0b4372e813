#include "sql/emit/stated_times.h"

#include <algorithm>

namespace rs::sql {
bool is_stated_time(ColumnId id, const Relation& relation, const JoinTimes& join_times) {
  using enum Relation::Kind;
  if (relation.kind == kTimeWindow) return id == relation.window.start || id == relation.window.end;
  if (relation.kind == kTemporalJoin && !relation.order.empty())
    return relation.order[0].value.is_column() && relation.order[0].value.column == id;
  if (relation.kind == kJoin) return join_times.contains(&relation) && join_times.at(&relation) == id;
  if (relation.kind == kScan || relation.kind == kUnion || relation.kind == kOver) return false;
  if (relation.kind != kProject && relation.kind != kAggregate)
    return is_stated_time(id, *relation.input(), join_times);
  const auto output = std::ranges::find(relation.outputs, id, &Output::id);
  return output != relation.outputs.end() && output->value.is_column() &&
         is_stated_time(output->value.column, *relation.input(), join_times);
}
}  // namespace rs::sql
