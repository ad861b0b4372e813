// The command `rainstorm test`.
#pragma once
#include <string>
#include <vector>

#include "cli/options.h"
#include "cli/testing/report.h"

namespace rs {
// Runs the tests of all files in `invocation.words`, and prints their outcomes. A file that cannot be read, or that has
// no tests, counts as one that failed.
std::vector<CaseOutcome> run_job_tests(const Invocation& invocation, const Console& console,
                                       const ClientBackend& backend);
}  // namespace rs
