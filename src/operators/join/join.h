// The verb `join`, as the planner sees it (docs/internals/design/joins.md#buckets).
#pragma once
#include <cstddef>
#include <string>

#include "base/status.h"
#include "operators/descriptor.h"
#include "operators/planning/row_builder.h"

namespace rs {
StatusOr<JoinArguments> parse_join(const VerbCall& call, const RowScope& rows);
// Plans a join of *rows with StageContext::second_rows. Afterwards *rows describes the joined rows, and parsed_input()
// of each builder describes its input.
//
// The verb stores only the columns that later stages use, so it is complete only after the next
// rows->take_program(). Until then only traits() may be called.
StatusOr<PlannedVerb> plan_join(JoinArguments join, const StageContext& stage, RowBuilder* rows);

struct JoinFacts {
  bool emits_unmatched = false;  // It is a left or an anti join.
  bool waits_for_right = false;  // See JoinSpec.
  bool keeps_all_rows = false;   // It has neither `within` nor a window, and is no temporal join.
  bool stores_right = false;     // It has `store=right`.
};
// Both require a complete verb of plan_join(). join_facts() also accepts one that was read from a stored plan.
JoinFacts join_facts(const Verb& join);
// The verb whose combiner sends the rows of one input, for OutputSpec::combine. `side` is 0 for left and 1 for right.
// With `filters`, it leaves out the rows that a `where` after the join rejects. An update could change that stage.
VerbPtr join_input_verb(const Verb& join, size_t side, bool filters = false);
}  // namespace rs
