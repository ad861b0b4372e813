// Collects the symptoms of one task (symptoms.h).
#pragma once
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "engine/symptoms.h"

namespace rs {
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
  void set_row_error(std::string text);
  void set_results(std::vector<ResultSymptoms> results);
  void set_backlog(BacklogSymptoms backlog, int64_t oldest_ns);  // The age follows from the second argument.
  struct Input {
    std::string stop = {}, outage = {};  // These and the next two are those of InputSymptoms.
    bool is_filled = false;
    uint64_t lag_bytes = 0;
    std::optional<int64_t> behind_since_ns = {};
    int64_t rows_ns = 0;  // When it last had rows.
  };
  void set_inputs(const std::vector<Input>& inputs);
  // Returns TaskSymptoms::busy_percent, which get() leaves out. `busy_ns` is that of TaskCounters.
  uint32_t sample_busy_percent(uint64_t busy_ns, int64_t now_ns) const;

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
  std::string top_key_, row_error_;
  uint32_t top_key_percent_ = 0;
  std::optional<int64_t> retried_ns_;
  std::vector<Input> inputs_;
  std::vector<ResultSymptoms> results_;
  std::optional<BacklogSymptoms> backlog_;
  int64_t oldest_row_ns_ = 0;
  mutable struct {
    uint64_t busy_ns = 0;
    std::optional<int64_t> at_ns;
    uint32_t percent = 0;
  } busy_sample_;
};
}  // namespace rs
