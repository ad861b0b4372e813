// Release 0.4.0 knew less about its rows than the planner does. A script that updates one of its jobs must get the same
// stages again, so it is compiled with only that knowledge.
#pragma once
#include "sql/algebra/plan_builder.h"
#include "sql/emit/partial_planner.h"
#include "sql/emit/stated_times.h"

namespace rs::sql::released {
Flow known_flow(Flow flow, const RelationPtr& relation, const JoinTimes& join_times, const PlanBuilder& builder);
}  // namespace rs::sql::released
