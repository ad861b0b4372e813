// What a task observes about its own progress, so that a slow or stalled job can be diagnosed. Nothing here is stored,
// and nothing influences the job.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/fields.h"
#include "base/watermark.h"

namespace rs {
// What the pacer waits for. The values are part of the reports of tasks.
enum class IntakeLimit : uint8_t {
  kNone,   // It has input, and takes as much of it as the job accepts.
  kInput,  // It has read all the input there is.
  kRate,   // It has read all that --rate allows.
};

// One input of a job that isolates failures.
struct InputSymptoms {
  std::string stop = {};    // Why it has stopped (I3). It is empty if it has not.
  std::string outage = {};  // Why its server cannot be reached. It is empty if it can.
  bool is_filled = false;   // This incarnation has read all that it found at its start.
  uint64_t behind_ms = 0;   // The time since it was last read to its end. It is zero while it is.
  uint64_t quiet_ms = 0;    // The time since it last had rows, or since the task started.
  uint64_t lag_bytes = 0;   // See TaskCounters.
  bool operator==(const InputSymptoms&) const = default;
};

// One view, or one sink of a gate.
struct ResultSymptoms {
  std::string error = {};    // Why it has no result at present (R9, I1). It is empty if it has one.
  bool is_filled = true;     // An alert is filled once it has counted its keys.
  uint32_t firing_keys = 0;  // Of an alert.
  bool operator==(const ResultSymptoms&) const = default;
};

// The rows that wait for the output of a sink (I5).
struct BacklogSymptoms {
  uint64_t rows = 0;
  uint64_t age_ms = 0;       // Of the oldest one.
  bool is_full = false;      // It has reached its limit, so the job's input waits.
  std::string failure = {};  // The error that has closed the output. It is empty if there is none.
  bool operator==(const BacklogSymptoms&) const = default;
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
  // Only a job that isolates failures has the following, and fields_of() omits them too.
  std::vector<InputSymptoms> inputs = {};       // In the pacer: one for each slot (input_slots.h).
  std::vector<ResultSymptoms> results = {};     // In the operator of the views or a gate: one for each place.
  uint32_t busy_percent = 0;                    // The share of the last second or so in which it has worked.
  std::optional<BacklogSymptoms> backlog = {};  // In a sink that keeps one.
  bool operator==(const TaskSymptoms&) const = default;
};

template <class Fields>
void fields_of(InputSymptoms& input, Fields& f) {
  f(input.stop, input.outage, input.is_filled, input.behind_ms, input.quiet_ms, input.lag_bytes);
}
template <class Fields>
void fields_of(ResultSymptoms& result, Fields& f) {
  f(result.error, result.is_filled, result.firing_keys);
}
template <class Fields>
void fields_of(BacklogSymptoms& backlog, Fields& f) {
  f(backlog.rows, backlog.age_ms, backlog.is_full, backlog.failure);
}
template <class Fields>
void fields_of(TaskSymptoms& symptoms, Fields& f) {
  f(symptoms.is_pacer, choice(symptoms.limit, IntakeLimit::kRate), symptoms.quiet_ms, symptoms.delay_ms,
    symptoms.rate_limit, symptoms.watermark_age_ms, symptoms.highest_watermark, symptoms.top_key,
    symptoms.top_key_percent, symptoms.retried);
}
}  // namespace rs
