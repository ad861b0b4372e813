// `sort COLUMNS`: each row gets a prefix whose bytes have the order of its values, the system's sort orders the lines,
// and the prefix is removed again. That is the logical plan. Where it can, lowering replaces all three with one verb.
#pragma once
#include "operators/descriptor.h"
#include "operators/planning/row_builder.h"

namespace rs {
StandIn sort_by_keys();      // The program that orders the prefixed lines.
VerbPtr remove_sort_keys();  // Turns its output back into the packed rows.
// Returns the verb that does all three steps. `prefixer` is the verb that plan_rows has returned.
VerbPtr built_in_sort(const Verb& prefixer);
// Other languages write `sort -ms` for a descending column. Refuses such options if they would leave the input
// unsorted, and warns if they spell the name of a column.
Status check_sort_options(VerbWords argv, RowBuilder* builder);
}  // namespace rs
