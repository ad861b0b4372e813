// A stage as it runs: what `--plan` draws.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "plan/edge.h"
#include "plan/job.h"

namespace rs {
struct PlannedStage {
  std::string text;  // as written
  std::string kind;  // "verb", "program, one process", "program, one process for each epoch", "operator, ..."
  uint32_t tasks = 1;
  bool chained = false;   // runs in the task of what stands before it
  bool shuffled = false;  // its input is sent to tasks by the hash of the key
  bool durable = false;   // keeps a log of its own and commits (E4)
  std::string note;       // what a person should know, may be empty
  uint32_t input = 0, branch = 0, other_input = 0, other_branch = 0;  // See StageSpec.
  StageSpec::Link link = StageSpec::Link::kNone;
  std::vector<std::string> time = {};  // How it follows time, and what it keeps: one sentence each.
  std::string id = {};  // That of its node in the logical plan. It is empty if a terminal applies the stage.
  Edge output = {};
  uint32_t group = 0;        // The number of its group of tasks. Clocks and converters have groups too.
  bool is_compiled = false;  // It comes from SQL, in whose words `text` describes it.
  bool is_in_circuit = false;
};
}  // namespace rs
