// Runs a job for `rainstorm test`: on given inputs, with a given clock, and without opening any of its ends.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/time.h"
#include "embedded/run.h"

namespace rs {
constexpr int64_t kScriptedRunSeconds = 60;
constexpr int64_t kLongestScriptNs = int64_t{3650} * 86'400 * kSecond;  // Of all waits together.

struct Script {
  // The clock advances, the job does all that is due, and then the lines arrive.
  struct Step {
    int64_t wait_ns = 0;
    std::map<size_t, std::string> lines = {};  // By input. All these inputs are endless.
  };
  int64_t wall_ns = 0;                   // The time at the start. Only steps change it.
  std::map<size_t, std::string> inputs;  // What each input has at the start.
  std::vector<Step> steps;               // Without any, endless inputs end after their first lines.
};

struct ScriptedResult {
  using Outputs = std::map<uint32_t, std::string>;  // By JobSpec::sinks(). Binary formats and tables give JSON lines.
  std::vector<Outputs> steps;                       // What was written during each step.
  Outputs all;
  RunReport report;
  Status failure;  // The job has started and failed. The other members are then empty.
};

// Makes a source into one of text, as a test gives it. Rows of a binary format are JSON lines.
void drop_binary_format(SourceSpec* source);

// Of `options`, only those that decide the result are used. The lookups of the job must have their tables.
// REQUIRES: the process has no other thread.
StatusOr<ScriptedResult> run_scripted(const RunOptions& options, const Script& script,
                                      std::vector<std::string>* warnings);
}  // namespace rs
