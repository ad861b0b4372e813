// The options about bad lines, failing programs and limits, which `run`, `submit` and `dlq replay` share.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "engine/program/program_limits.h"

namespace rs {
struct FailureOptions {  // As typed; empty: not given.
  std::string on_error, max_line, batch_timeout, program_memory, program_processes, retry_for, memory, latency, backlog;
};
inline constexpr std::pair<std::string_view, std::string FailureOptions::*> kFailureOptions[] = {
    {"--on-error", &FailureOptions::on_error},
    {"--max-line", &FailureOptions::max_line},
    {"--batch-timeout", &FailureOptions::batch_timeout},
    {"--program-memory", &FailureOptions::program_memory},
    {"--program-processes", &FailureOptions::program_processes},
    {"--memory", &FailureOptions::memory},
    {"--latency", &FailureOptions::latency},
    {"--backlog", &FailureOptions::backlog},
    {"--retry-for", &FailureOptions::retry_for}};

struct FailurePolicy {
  bool quarantines = false;
  std::string quarantine_file;  // Empty: the user named none.
  uint64_t max_line_bytes = 0;  // 0: the default
  uint64_t memory_bytes = 0;    // 0: the default
  uint64_t latency_ms = 0;      // 0: the default
  uint64_t backlog_bytes = 0;   // 0: the default
  ProgramLimits limits;
  std::optional<uint64_t> retry_for_ms;  // UINT64_MAX: without limit. Unset: the job's default.
};

Status read_failure_options(const FailureOptions& given, FailurePolicy* policy);  // kBadValue
}  // namespace rs
