#include "engine/task/sink_failure.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/time.h"

namespace rs {
int64_t pause_after_sink_failures(uint32_t failures) {
  return std::min(kSecond << std::min(failures - 1, 8U), 30 * kSecond);
}

void note_sink_failure(const Status& why, TaskId task, JobEvents* events, std::string* failure) {
  events->task_waits_for_server(task, "");
  const ErrorReport report = report_of(why);
  const auto next = std::ranges::find(report.details, "next", &ErrorDetails::value_type::first);
  const std::string text =
      next == report.details.end() ? report.message : absl::StrCat(report.message, "; ", next->second);
  if (std::exchange(*failure, text) != text)
    events->task_noted(task, "a sink has failed, and its rows are waiting: " + text);
}
}  // namespace rs
