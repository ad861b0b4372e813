// The names of a table's columns, in the stages of a job and in the header of its sink.
#pragma once
#include <string>
#include <vector>

#include "plan/job.h"

namespace rs {
// The columns that the stages name before one computes others, without those that are named by number.
std::vector<std::string> names_in_job(const JobSpec& job);

// Returns the header with its line end.
std::string csv_header(const std::vector<std::string>& names, char separator, bool guards_formulas);
}  // namespace rs
