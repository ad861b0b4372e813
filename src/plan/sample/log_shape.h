// The shape of a log whose columns are named by a #Fields: line (format/table/log_fields.h).
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "plan/sample/csv_shape.h"

namespace rs {
// Returns nullopt if the sample has no such line above its rows, if it has a header of its own, or if the options say
// how to read it. `wanted` are the names that the job uses.
std::optional<CsvShape> find_log_shape(const TableSample& sample, const TableOptions& options,
                                       const std::vector<std::string>& wanted);
}  // namespace rs
