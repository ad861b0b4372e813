// JOIN ... FOR SYSTEM_TIME AS OF, and the ASOF JOIN of live input (docs/internals/design/joins.md#temporal-joins).
#pragma once
#include <vector>

#include "sql/algebra/plan_builder.h"
#include "sql/bind/scope.h"

namespace rs::sql {
struct JoinedTables {
  JoinKind kind = JoinKind::kInner;
  RelationPtr left;
  Table right;
  std::vector<Expr> conditions;
  uint32_t at = 0;
};

// These have the columns of both inputs, and *columns receives the new ids of the right ones.
RelationPtr system_time_join(const JoinedTables& join, const Expr& time, Substitution* columns, PlanBuilder* builder);
// Returns null unless the join looks back in time on live input.
RelationPtr live_asof_join(const JoinedTables& join, Substitution* columns, PlanBuilder* builder);
}  // namespace rs::sql
