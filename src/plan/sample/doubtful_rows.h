// Warns of sampled rows of CSV that the job reads in another way than their writer may have meant.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "plan/sample/csv_shape.h"

namespace rs {
// `options` are those of the source, and `wanted` has the columns that the job names.
void note_doubtful_rows(const TableWords& options, const std::vector<std::string>& wanted, const std::string& file,
                        const CsvShape& shape, std::vector<std::string>* notes);
// `end` has the last bytes of the file. Only a person knows whether a row of totals is data, so it stays, with a note.
void note_totals(const std::string& file, std::string_view end, std::vector<std::string>* notes);
}  // namespace rs
