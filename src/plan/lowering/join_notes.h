// Words the planner's warnings about joins in the language in which the job was written.
#pragma once
#include <string>
#include <vector>

#include "plan/job.h"

namespace rs {
constexpr const char* kRaiseIdle = "raise idle=";  // quote_written_joins() translates it.

std::string endless_join_note(const StageSpec& join);
// A note that names a join of SQL gets the text that the script has, in place of the compiler's description.
void quote_written_joins(const JobSpec& job, std::vector<std::string>* notes);
}  // namespace rs
