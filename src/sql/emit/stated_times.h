// The event times that a query states itself: the bounds of a window, and the left time of a join between such times.
// The planner follows further columns, but a join with one of those must not make the rows of a table late.
#pragma once
#include <map>

#include "sql/algebra/relation.h"

namespace rs::sql {
using JoinTimes = std::map<const Relation*, ColumnId>;  // The stated time of each join that has one.

bool is_stated_time(ColumnId id, const Relation& relation, const JoinTimes& join_times);
}  // namespace rs::sql
