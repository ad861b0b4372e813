// Estimates how many rows a relation has. Columns with statistics are taken to be uniform and independent, and fixed
// fractions stand in for the others (docs/internals/design/sql.md#estimates).
#pragma once
#include <optional>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
double estimated_rows(const Relation& relation, const PlanBuilder& builder);  // Its inputs have their estimates.
double selectivity_of(const Expr& condition, const PlanBuilder& builder);     // The fraction of rows that meet it.
// The fraction of all pairs of rows that have equal keys. There is none unless all keys have statistics.
std::optional<double> selectivity_of_keys(const JoinConditions& split, double left_rows, double right_rows,
                                          const PlanBuilder& builder);
std::optional<double> constant_magnitude(const Expr& value);  // Of a number, or of a time in microseconds.
// Returns the column that has the same values as this expression, apart from their form.
std::optional<ColumnId> underlying_column(const Expr& value);
}  // namespace rs::sql
