// Starts companion programs (io/filter.h).
#pragma once
#include "io/filter.h"

namespace rs::io {
// Looks for argv[0] beside this program, and then in PATH. Any thread may call it. The program gets a process group of
// its own, so that Ctrl-C does not reach it, and of the environment only TMPDIR and LD_LIBRARY_PATH.
StatusOr<std::unique_ptr<Filter>> start_filter(const std::vector<std::string>& argv);
}  // namespace rs::io
