// The operators and functions on dates, times and intervals, and the setting TimeZone.
#pragma once
#include <string_view>

#include "sql/algebra/plan_builder.h"
#include "sql/syntax/ast.h"

namespace rs::sql {
void set_time_zone(const Name& zone, PlanBuilder* builder);

bool is_clock_keyword(std::string_view name);  // Such as current_date, which needs no parentheses.
Expr local_time_argument(const Expr& value, const PlanBuilder& builder);  // For a function that reads the calendar.

// True if the values are points in time, and not readings of a clock. Times without a type are in UTC, and so are
// numbers.
bool is_instant(const DataType& type);
DataType computed_timestamp(const DataType& time);  // The type of a timestamp that is computed from such a value.

// Returns what a clock in the session's zone shows, if the value has a zone. `takes_any` extends that to all instants.
Expr in_local_time(Expr value, bool takes_any, const PlanBuilder& builder);
// `converted` is a value without a type as a timestamp. Where that was a mere date, it begins in the session's zone.
Expr as_instant(const Expr& source, Expr converted, const PlanBuilder& builder);
// `converted` is `source` as a timestamp. Where that has no zone, it is taken to be in the session's.
Expr from_local_time(const Expr& source, Expr converted, const PlanBuilder& builder);
}  // namespace rs::sql
