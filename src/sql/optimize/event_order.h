// Decides which times of live rows are event time, so that a stage can follow their watermark and never correct a
// result.
#pragma once
#include <string>
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// True if the rows are live, and this value derives from a table that declares its watermark for another column.
bool is_other_time(const Expr& time, const RelationPtr& rows, const PlanBuilder& builder);
// The same for the time of a kTimeWindow. An option such as `delay` declares that time to be event time after all.
bool has_other_time(const Relation& windows, const PlanBuilder& builder);

// True if the order of a kOver may be that of event time, and none of its functions depends on all later rows.
bool follows_event_order(const Relation& over, const PlanBuilder& builder);

// A window function that takes what may be any number for event time.
struct AssumedTime {
  uint32_t at;       // Its offset in the script.
  std::string name;  // How a message refers to the number.
};
std::vector<AssumedTime> assumed_times(const std::vector<RelationPtr>& roots, const PlanBuilder& builder);
// True if both inputs are live, and the conditions bound the distance between their event times.
bool has_span_of_time(const Relation& join, const PlanBuilder& builder);
// True if no row is ever deleted. It may be false for further relations, of which only the planner knows that.
// The emitter must check every choice that relies on this, as Emitter::join() and Emitter::dedup() do.
bool only_appends(const RelationPtr& rows, const PlanBuilder& builder);
}  // namespace rs::sql
