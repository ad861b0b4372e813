// The passes between binding and the job. Each replaces the roots of a plan by equivalent ones with the same columns.
#pragma once
#include <vector>

#include "sql/algebra/plan_builder.h"

namespace rs::sql {
// Moves filters towards the sources, orders joins, and turns sorts with a limit into kTop.
void push_filters(std::vector<RelationPtr>* roots, PlanBuilder* builder);
// Turns a join into a semi join if only one of its inputs is used, and nothing depends on how often a row occurs.
void test_uncounted_pairs(std::vector<RelationPtr>* roots, PlanBuilder* builder);
// Leaves only what the verbs can do: inner joins, left joins on equalities or of live inputs, and a kTimeWindow right
// before the kAggregate or kTop that takes it.
void lower(std::vector<RelationPtr>* roots, PlanBuilder* builder);
// Lets an aggregate of only count, min and max on a whole Parquet table take the totals that its footers state.
void read_footer_totals(std::vector<RelationPtr>* roots, PlanBuilder* builder);

inline void optimize(std::vector<RelationPtr>* roots, PlanBuilder* builder) {
  push_filters(roots, builder);
  test_uncounted_pairs(roots, builder);
  lower(roots, builder);
  read_footer_totals(roots, builder);
}
}  // namespace rs::sql
