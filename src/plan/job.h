// A job as a person wrote it: SOURCE | STAGE | ... > SINK. Values only.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "connectors/connector.h"
#include "plan/table/table.h"

namespace rs {
struct SourceSpec : SourceAddress {
  // csv: and json: read files, standard input or HyDFS as a table.
  TableFormat format = TableFormat::kNone;
  TableWords options = {};
  std::optional<SourceTable> table = {};  // Whoever plans the job sets it first (plan/table/recognize.h).
};

struct SinkSpec : SinkAddress {
  bool csv = false;
  TableWords options = {};
};

struct StageSpec {
  enum class Kind { kVerb, kProgram };
  Kind kind = Kind::kProgram;
  std::vector<std::string> argv;  // the verb or program first, never empty; "exec" is taken off
  bool stands_in = false;         // a verb whose program does it: runs with LC_ALL=C, and the plan says so
  uint32_t parallel = 0;          // 0: as many as the machine has cores
  uint32_t parallel_most =
      0;                    // of a range, which begins at `parallel`: the job may grow to that; 0: it says one number
  bool by_default = false;  // `parallel` is what fix_parallelism gave it
  std::string reads;        // names what else it reads, by its content: part of the state's identity
  std::string text;         // as written, for messages
  std::string name;         // of a job file; it stands for the stage in the state's identity
  bool framed = false;      // The program is an operator (docs/formats/operator.md). `argv` lacks the word "operator".
};

struct JobSpec {
  SourceSpec source;
  std::vector<StageSpec> stages;  // may be empty: the source is copied
  SinkSpec sink;
};

constexpr uint32_t kMaxParallel = 1024;  // a task needs a key group of its own

// Parses a one-liner. Errors are RS1010-1019 with the column (1-based, in characters) and a caret picture in
// the detail "where", and a hint in "next".
StatusOr<JobSpec> parse_job(std::string_view line);

// The verb that `name`, which is none, was perhaps meant to be; "" if none is near. For the hint of an error.
std::string near_verb(std::string_view name);
}  // namespace rs
