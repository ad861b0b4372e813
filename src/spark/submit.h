// `rainstorm run --engine spark`: writes the job's program, runs it by spark-submit, and follows it.
#pragma once
#include <string>

#include "embedded/run.h"

namespace rs {
// Call it before the first thread: it forks the guardian, so that Spark's driver ends with this process.
StatusOr<RunReport> run_on_spark(const RunOptions& options, const std::string& master, const RunWatch& watch);
}  // namespace rs
