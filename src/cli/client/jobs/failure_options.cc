#include "cli/client/jobs/failure_options.h"

#include "absl/strings/numbers.h"
#include "base/error.h"
#include "cli/values.h"
#include "engine/task/chunk.h"
#include "io/local_path.h"

namespace rs {
namespace {
Status read_size_option(const std::string& text, const char* option, uint64_t* bytes) {
  if (text.empty()) return Ok();
  const StatusOr<uint64_t> size = parse_size(text, option);
  if (size.ok()) *bytes = *size;
  return size.status();
}
}  // namespace

Status read_failure_options(const FailureOptions& given, FailurePolicy* policy) {
  const auto bad = [](const std::string& message, const char* next) {
    return make_error(ErrorId::kBadValue, message, {{"next", next}});
  };
  constexpr std::string_view kWithFile = "quarantine:";
  if (given.on_error.starts_with(kWithFile)) policy->quarantine_file = given.on_error.substr(kWithFile.size());
  RS_RETURN_IF_ERROR(io::check_local_path("--on-error quarantine:FILE", policy->quarantine_file));
  policy->quarantines = given.on_error == "quarantine" || !policy->quarantine_file.empty();
  if (!policy->quarantines && !given.on_error.empty() && given.on_error != "fail")
    return bad("--on-error " + given.on_error + ": invalid value",
               "use --on-error=fail or --on-error=quarantine; run also accepts quarantine:FILE");
  RS_RETURN_IF_ERROR(read_size_option(given.max_line, "--max-line", &policy->max_line_bytes));
  if (policy->max_line_bytes > kLargestLineLimitBytes)
    return bad("--max-line " + given.max_line + ": the maximum is 16 MiB", "--max-line 16MiB");
  RS_RETURN_IF_ERROR(read_size_option(given.memory, "--memory", &policy->memory_bytes));
  RS_RETURN_IF_ERROR(read_size_option(given.backlog, "--backlog", &policy->backlog_bytes));
  if (!given.latency.empty()) {
    policy->latency_ms = static_cast<uint64_t>(parse_duration_ms(given.latency).value_or(0));
    if (policy->latency_ms == 0 || policy->latency_ms > 60'000)
      return bad("--latency " + given.latency + ": expected a duration from 1ms to 1m", "--latency 1s");
  }
  if (given.retry_for == "forever") {
    policy->retry_for_ms = UINT64_MAX;
  } else if (!given.retry_for.empty()) {
    const StatusOr<uint64_t> period_ms = parse_period_ms(given.retry_for, "--retry-for");
    if (!period_ms.ok())
      return bad(std::string(period_ms.status().message()), "use a value such as 30s, 10m, 2d or forever");
    policy->retry_for_ms = *period_ms;
  }
  ProgramLimits& limits = policy->limits;
  RS_RETURN_IF_ERROR(read_size_option(given.program_memory, "--program-memory", &limits.memory_bytes));
  const std::string& processes = given.program_processes;
  if (!processes.empty() && (!absl::SimpleAtoi(processes, &limits.processes) || limits.processes == 0))
    return bad("--program-processes " + processes + ": expected a positive number", "--program-processes 64");
  if (given.batch_timeout.empty()) return Ok();
  limits.timeout_ms = static_cast<uint64_t>(parse_duration_ms(given.batch_timeout).value_or(0));
  if (limits.timeout_ms > 0) return Ok();
  return bad("--batch-timeout " + given.batch_timeout + ": expected a duration with a unit",
             "use a value such as 500ms, 30s, 2m or 24h");
}
}  // namespace rs
