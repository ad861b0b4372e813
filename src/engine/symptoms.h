// What a task observes about its own progress, so that a slow or stalled job can be diagnosed. Nothing here is stored,
// and nothing influences the job.
#pragma once
#include <cstdint>
#include <string>

#include "base/fields.h"
#include "base/watermark.h"

namespace rs {
// What the pacer waits for. The values are part of the reports of tasks.
enum class IntakeLimit : uint8_t {
  kNone,   // It has input, and takes as much of it as the job accepts.
  kInput,  // It has read all the input there is.
  kRate,   // It has read all that --rate allows.
};

struct TaskSymptoms {
  // Only the pacer sets these four.
  bool is_pacer = false;
  IntakeLimit limit = IntakeLimit::kNone;
  uint64_t quiet_ms = 0;  // The time since it last took input, or since it started.
  uint64_t delay_ms = 0;  // The age of the oldest epoch that is not acknowledged.
  double rate_limit = 0;  // In rows per second. Zero if the job has none.
  // In a task with clocks: how long its watermark has not moved, and the highest watermark among its partitions.
  uint64_t watermark_age_ms = 0;
  int64_t highest_watermark = kNoWatermark;
  // In a task with keyed input: the most frequent key of a recent sample, perhaps shortened, and its share.
  std::string top_key = {};
  uint32_t top_key_percent = 0;
  bool retried = false;        // Its program has failed and was tried again within the last ten seconds.
  std::string row_error = {};  // See StatefulOperator. fields_of() omits it, because older reports lack it.
  bool operator==(const TaskSymptoms&) const = default;
};

template <class Fields>
void fields_of(TaskSymptoms& symptoms, Fields& f) {
  f(symptoms.is_pacer, choice(symptoms.limit, IntakeLimit::kRate), symptoms.quiet_ms, symptoms.delay_ms,
    symptoms.rate_limit, symptoms.watermark_age_ms, symptoms.highest_watermark, symptoms.top_key,
    symptoms.top_key_percent, symptoms.retried);
}
}  // namespace rs
