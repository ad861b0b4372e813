// Gives all numbers of a CSV output the same decimal mark.
#pragma once
#include <vector>

#include "operators/planning/row_builder.h"
#include "plan/job.h"

namespace rs {
// Returns the columns of the rows as they are to be written. The mark is the comma if the output has columns with
// decimal commas and none with points, and commas do not separate the cells of the source. Otherwise it is the point.
// Without decimal commas in the input, nothing changes.
std::vector<RowColumn> with_one_decimal_mark(const JobSpec& job, RowBuilder* rows);
}  // namespace rs
