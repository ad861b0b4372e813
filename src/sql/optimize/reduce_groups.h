// Keeps an aggregate from computing groups that the join after it would drop.
#pragma once
#include <map>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// If one input of a join is an aggregate by the join's keys, and the other has few rows, a semi join with that other
// input is put before the aggregate. Returns the join, changed or not. Relations with several consumers are left alone.
Relation with_fewer_groups(Relation join, const std::map<const Relation*, int>& consumers, PlanBuilder* builder);
}  // namespace rs::sql
