// The page `rainstorm help expressions`.
#pragma once
#include <string>

namespace rs::rows {
// Lines of at most 80 columns. The list of functions comes from all_functions().
std::string expression_help();
}  // namespace rs::rows
