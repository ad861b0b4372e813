// Programs known to give another answer when they run batch by batch (design.md section 5): they look beyond one line.
// A list and a few exact signs, no proof: what is not known to do so runs, and engine/program/border_check.h tries it
// out.
#pragma once
#include <string>
#include <vector>

namespace rs {
bool looks_beyond_a_line(const std::vector<std::string>& argv);
// True only for common tools, with arguments that are known to give the same answer batch by batch.
// `gets_records` says that each line is a whole JSON value.
bool treats_lines_alone(const std::vector<std::string>& argv, bool gets_records);

// The command behind words such as `env A=1` or `nice`, which only say how it shall run. It is a suffix of `argv`.
std::vector<std::string> without_wrappers(const std::vector<std::string>& argv);
}  // namespace rs
