// Decides whether window functions can run on appended rows without ever correcting a result.
#pragma once
#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// True if the order of a kOver may be that of event time, and none of its functions depends on all later rows.
bool follows_event_order(const Relation& over, const PlanBuilder& builder);
}  // namespace rs::sql
