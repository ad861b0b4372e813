// Runs one test of a job: finds the sources and sinks that it names, and compares what the job writes.
#pragma once
#include <optional>
#include <string>

#include "cli/query/query.h"
#include "cli/testing/cases.h"
#include "embedded/run.h"

namespace rs {
struct TestedJob {
  RunOptions run;
  std::optional<Query> query = {};  // If it is set, each test compiles it for its own inputs, which gives `run.job`.
};

// Returns what is wrong, as whole lines, or the empty text if the test has passed.
std::string run_case(const TestedJob& job, const JobCase& test, const Console& console, io::Directory* files);
}  // namespace rs
