// The answer to "why is this job not faster?". node/jobs/diagnosis.h computes it.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "base/fields.h"

namespace rs {
// docs/operating/why.md describes them. The values are part of the answers between nodes.
enum class JobCause : uint8_t {
  kKeepingUp,
  kNoInput,
  kRateLimit,
  kStarting,
  kFinished,
  kStopped,
  kSlowStage,
  kHotKey,
  kWatermark,
  kSlowStorage,
  kRetries,
  kFullDisk,
  kMissingNode,
  kMetaStore,
  kFailed,
  kServer,
  kRowError,
  kStoppedTable,
};

struct JobDiagnosis {
  JobCause cause = JobCause::kKeepingUp;
  std::string text = {};               // One sentence without control characters.
  std::string next = {};               // What the user can do about it. It may be empty.
  std::optional<uint32_t> stage = {};  // Numbered as in JobTask. Unset if the cause concerns the whole job.
  bool bottleneck = false;             // The rest of the job waits for that stage.
  std::string subject = {};  // The key, partition, node, source or view that the cause names. It may be any bytes.
  bool operator==(const JobDiagnosis&) const = default;
};

template <class Fields>
void fields_of(JobDiagnosis& why, Fields& f) {
  f(choice(why.cause, JobCause::kStoppedTable), why.text, why.next, why.stage, why.bottleneck, why.subject);
}
}  // namespace rs
