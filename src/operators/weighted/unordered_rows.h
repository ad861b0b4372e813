// The operators that can get their past appended rows in any order and all at once, as a fill sends them (V5).
#pragma once

#include "engine/operator_spec.h"
#include "rows/program/program.h"

namespace rs::weighted {

// True for a `dedup` whose rows consist of their keys, so that it does not matter which of them comes first.
bool is_distinct_rows(const OperatorSpec& verb);
// True for an operator with weights whose results depend neither on the order of its rows nor on when they arrive.
bool keeps_rows_in_any_order(const OperatorSpec& verb);

// Returns the combiner with another program, which must write the same slots. The result is null unless the combiner is
// that of `stats`, or of a kind of operator that the functions above can accept.
OperatorSpecPtr combiner_with_program(const OperatorSpec& combiner, const rows::Program& program);

}  // namespace rs::weighted
