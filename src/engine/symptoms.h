// What a task observes about its own progress, so that a slow or stalled job can be diagnosed. Nothing here is stored,
// and nothing influences the job.
#pragma once
#include <cstdint>
#include <mutex>
#include <optional>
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
  bool retried = false;  // Its program has failed and was tried again within the last ten seconds.
  bool operator==(const TaskSymptoms&) const = default;
};

template <class Fields>
void fields_of(TaskSymptoms& symptoms, Fields& f) {
  f(symptoms.is_pacer, choice(symptoms.limit, IntakeLimit::kRate), symptoms.quiet_ms, symptoms.delay_ms,
    symptoms.rate_limit, symptoms.watermark_age_ms, symptoms.highest_watermark, symptoms.top_key,
    symptoms.top_key_percent, symptoms.retried);
}

// The task's thread writes it, and any thread reads it. It keeps moments rather than durations, so that it stays
// correct while the task sleeps. All times come from one clock.
class SymptomGauge {
 public:
  struct Intake {
    IntakeLimit limit = IntakeLimit::kNone;
    uint64_t splits = 0;                          // Any count that changes whenever the pacer takes input.
    std::optional<int64_t> oldest_epoch_ns = {};  // When the oldest epoch that is not acknowledged was opened.
    double rate_limit = 0;
  };
  void set_intake(const Intake& intake, int64_t now_ns);
  void set_watermarks(int64_t lowest, int64_t highest, int64_t now_ns);
  void set_top_key(std::string key, uint32_t percent);
  void note_retry(int64_t now_ns);

  // A limit still counts for two seconds after it was last met, because a job that keeps up waits only between epochs.
  TaskSymptoms get(int64_t now_ns) const;

 private:
  mutable std::mutex mutex_;
  std::optional<Intake> intake_;
  int64_t input_ns_ = 0;  // When Intake::splits last changed.
  std::optional<int64_t> starved_ns_,
      throttled_ns_;                     // When the pacer last stopped waiting for input, and for the rate.
  std::optional<int64_t> watermark_ns_;  // When `lowest_` last changed.
  int64_t lowest_ = kNoWatermark, highest_ = kNoWatermark;
  std::string top_key_;
  uint32_t top_key_percent_ = 0;
  std::optional<int64_t> retried_ns_;
};
}  // namespace rs
