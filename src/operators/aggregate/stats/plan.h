// Plans the stateful verbs on rows. The functions that return a PlannedVerb make a VerbDescriptor::plan_rows.
#pragma once
#include <vector>

#include "base/status.h"
#include "operators/descriptor.h"
#include "operators/planning/row_builder.h"

namespace rs {
struct AggregateFunction;

// True if this `stats` has an aggregate that depends on the order of the rows.
bool has_ordered_aggregate(const VerbCall& stats);
StatusOr<PlannedVerb> plan_stats(ListArguments list, const StageContext& stage, RowBuilder* rows);
// See VerbDescriptor::added_results.
StatusOr<std::vector<std::string>> added_aggregates(std::string_view before, std::string_view after);
// count, sum, avg, min and max, and distinct if it has a key.
StatusOr<PlannedVerb> plan_simple_aggregate(const VerbCall& call, RowBuilder* rows);
StatusOr<TopArguments> parse_top_arguments(const VerbCall& call, const RowScope& rows);
StatusOr<PlannedVerb> plan_top(const TopArguments& top, const StageContext& stage, RowBuilder* rows);

namespace stats {
std::vector<rows::Slot> slots_of(const std::vector<RowColumn>& columns);
bool is_numeric(std::optional<rows::Type> type);
// Passes a column through a function that converts or refuses its values. Numbers need no such step.
rows::Slot converted(const RowColumn& column, const char* function, RowBuilder* rows);
// The type that a sink gets for the result of an aggregate. It is null unless the argument's type determines it.
DeclaredType declared_result(const AggregateFunction& function, const DeclaredType& argument, const Rules& rules);
}  // namespace stats
}  // namespace rs
