// The options about bad lines and failing programs, which `run`, `submit` and `dlq replay` share.
#pragma once
#include <string>

#include "base/status.h"
#include "engine/program_limits.h"

namespace rs {
struct FailureOptions {  // As typed; empty: not given.
  std::string on_error, max_line, batch_timeout, program_memory, program_processes;
};

struct FailurePolicy {
  bool quarantines = false;
  std::string quarantine_file;  // Empty: the user named none.
  uint64_t max_line_bytes = 0;  // 0: the default
  ProgramLimits limits;
};

Status read_failure_options(const FailureOptions& given, FailurePolicy* policy);  // kBadValue
}  // namespace rs
