// Operations of SQL that are composed of simpler relations.
#pragma once
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// Each of these joins has the columns of both inputs, and *columns receives the new id of each.
RelationPtr full_join(const RelationPtr& left, const RelationPtr& right, const std::vector<Expr>& conditions,
                      uint32_t at, Substitution* columns, PlanBuilder* builder);
// `conditions` must be equalities and one inequality, whose right side is that of the nearest row.
RelationPtr asof_join(JoinKind kind, const RelationPtr& left, const RelationPtr& right,
                      const std::vector<Expr>& conditions, uint32_t at, Substitution* columns, PlanBuilder* builder);

// Calls of these names take a value and a fraction. They give the value just below or above that fraction of the sorted
// values, or the first one that reaches it.
constexpr std::string_view kValueBelow = "value_below", kValueAbove = "value_above", kValueReaching = "value_reaching";

// An aggregate whose calls may be distinct or ordered, or may have those three names.
RelationPtr grouped(const RelationPtr& input, const std::vector<Output>& keys, const std::vector<Call>& calls,
                    uint32_t at, PlanBuilder* builder);
}  // namespace rs::sql
