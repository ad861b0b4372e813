// Names the stage and the cause that hold a job back, in one sentence. It is a pure function of what the job's tasks
// report, and the only place that decides which stage is the bottleneck (docs/internals/design/cluster.md#diagnosis).
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/job_diagnosis.h"
#include "api/job_service.h"
#include "engine/symptoms.h"

namespace rs {
constexpr uint64_t kNoticeableMs = 3'000;  // A shorter silence or delay is part of normal operation.
constexpr size_t kShownReasonBytes = 300;

// Something that stops a job until it is resolved.
struct JobWait {
  JobCause cause = JobCause::kStarting;
  std::string reason = {};  // It completes "is waiting for". Lines after the first are details.
  std::optional<uint32_t> stage = {};
  std::string subject = {};  // The node that is missing or full, or the source, if there is one.
  uint64_t waited_ms = 0;    // Zero if it is not known.
};

struct TaskCondition {
  uint32_t stage = 0, number = 1;
  std::string operation = {};
  bool measured = true;          // False during its first second, when the two shares are not known yet.
  double busy = 0, blocked = 0;  // Recent shares of its time.
  TaskSymptoms symptoms = {};
  bool rescalable = true;
  std::vector<uint32_t> receivers = {};     // The stages that get its results. Empty if it writes them itself.
  std::optional<uint32_t> most_tasks = {};  // The upper end of its stage's range, if that stage is autoscaled.
  bool writes_output = false;
  uint64_t pending_ms = 0;  // The age of the oldest epoch that it has received but not committed.
};

struct JobCondition {
  const JobInfo& job;
  std::optional<JobWait> wait = {};
  std::vector<TaskCondition> tasks = {};  // Those that have reported.
  bool on_cluster = true;                 // Otherwise the advice names no cluster commands.
};

JobDiagnosis diagnose(const JobCondition& condition);

// Any bytes as one short line of UTF-8. Control characters, and all high bytes of other encodings, become escapes.
std::string shown_text(std::string_view text, size_t most_bytes = kShownReasonBytes);

// The stage that the reason of a failed or retrying job names (control/job_decision.h), if it names one.
std::optional<uint32_t> stage_in_reason(std::string_view reason);
}  // namespace rs
