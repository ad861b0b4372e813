// Operations of SQL that are composed of simpler relations.
#pragma once
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// The inequality of an as-of join, with the left input's time first.
struct Inequality {
  Expr left, right;
  bool looks_back = true, is_strict = false;
};

std::optional<Inequality> inequality_of(const Expr& condition, const ColumnSet& left, const ColumnSet& right);

// Each of these joins has the columns of both inputs, and *columns receives the new id of each.
RelationPtr full_join(const RelationPtr& left, const RelationPtr& right, const std::vector<Expr>& conditions,
                      uint32_t at, Substitution* columns, PlanBuilder* builder);
// `conditions` must be equalities and one inequality, whose right side is that of the nearest row.
RelationPtr asof_join(JoinKind kind, const RelationPtr& left, const RelationPtr& right,
                      const std::vector<Expr>& conditions, uint32_t at, Substitution* columns, PlanBuilder* builder);

// Calls of these names take a value and a fraction. They give the value just below or above that fraction of the sorted
// values, or the first one that reaches it.
constexpr std::string_view kValueBelow = "value_below", kValueAbove = "value_above", kValueReaching = "value_reaching";
// The number of values between which those interpolate. It has their arguments, so that it stays in their aggregate.
constexpr std::string_view kValueCount = "value_count";

// These take a value. They give the most frequent one, a list with a sort_entry() of [value, count] for each value, and
// the length that this list should have.
constexpr std::string_view kModeCall = "mode", kFrequenciesCall = "frequencies",
                           kFrequencyCountCall = "frequency_count";
constexpr std::string_view kFirstEntriesCall = "first_entries";  // It lists the first n results of sort_entry().

// Returns a value with the place that it has in this order, or null for null. See sort_entry() in rows/functions.
Expr sort_entry(Expr value, const std::vector<SortKey>& order);
Expr entry_text(Expr entry, const PlanBuilder& builder);  // Such texts have the order of the entries.

// An aggregate whose calls may be distinct or ordered, or may have the names above.
RelationPtr grouped(const RelationPtr& input, const std::vector<Output>& keys, const std::vector<Call>& calls,
                    uint32_t at, PlanBuilder* builder);
}  // namespace rs::sql
