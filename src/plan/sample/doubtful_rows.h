// Warns of sampled rows of CSV that the job reads in another way than their writer may have meant.
#pragma once
#include <string>
#include <vector>

#include "plan/sample/csv_shape.h"

namespace rs {
// `options` are those of the source, and `wanted` has the columns that the job names.
void note_doubtful_rows(const TableWords& options, const std::vector<std::string>& wanted, const std::string& file,
                        const CsvShape& shape, std::vector<std::string>* notes);
}  // namespace rs
