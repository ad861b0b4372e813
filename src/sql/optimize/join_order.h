// Chooses the order of inner joins.
#pragma once
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// Each condition uses several of the tables. Finite tables are joined greedily, the pair with the smallest estimated
// result first. Changing ones are joined by their keys (key_order.h), and other live ones in the written order.
RelationPtr join_tables(const std::vector<RelationPtr>& tables, std::vector<Expr> conditions, uint32_t at,
                        PlanBuilder* builder);
}  // namespace rs::sql
