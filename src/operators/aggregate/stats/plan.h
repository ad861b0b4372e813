// Plans the stateful verbs on rows. Each function is a VerbDescriptor::plan_rows.
#pragma once
#include <vector>

#include "base/status.h"
#include "operators/descriptor.h"
#include "operators/planning/row_builder.h"

namespace rs {
struct AggregateFunction;

// True if this `stats` has an aggregate that depends on the order of the rows.
bool has_ordered_aggregate(const VerbCall& stats);
StatusOr<VerbPtr> plan_stats(const VerbCall& call, RowBuilder* rows);
// See VerbDescriptor::added_results.
StatusOr<std::vector<std::string>> added_aggregates(std::string_view before, std::string_view after);
// count, sum, avg, min and max, and distinct if it has a key.
StatusOr<VerbPtr> plan_simple_aggregate(const VerbCall& call, RowBuilder* rows);
StatusOr<VerbPtr> plan_top(const VerbCall& call, RowBuilder* rows);
StatusOr<VerbPtr> plan_dedup(const VerbCall& call, RowBuilder* rows);

namespace stats {
std::vector<rows::Slot> slots_of(const std::vector<RowColumn>& columns);
bool is_numeric(std::optional<rows::Type> type);
// Passes a column through a function that converts or refuses its values. Numbers need no such step.
rows::Slot converted(const RowColumn& column, const char* function, RowBuilder* rows);
// The type that a sink gets for the result of an aggregate. It is null unless the argument's type determines it.
DeclaredType declared_result(const AggregateFunction& function, const DeclaredType& argument, const Rules& rules);
}  // namespace stats
}  // namespace rs
