// Decides which events a temporal join may enrich (T9). This is a pure state machine, and it is not stored:
// after a restart, it is given the highest times again. Times of arrival are those of epochs, in microseconds.
#pragma once
#include <cstdint>
#include <vector>

#include "base/watermark.h"

namespace rs::weighted {
class TableProgress {
 public:
  // The arguments are those of JoinSpec.
  TableProgress(int64_t delay_micros, int64_t idle_micros) : delay_micros_(delay_micros), idle_micros_(idle_micros) {}

  bool add_versions(int64_t highest_time, int64_t now);  // Those of one epoch. True if no earlier one was as high.
  void add_waiting(int64_t highest_time, int64_t now);   // The same for the events that have to wait.

  // Returns the time before which events need not wait any longer, and forgets those. `caught_up` is
  // ClosedEpoch::right_caught_up_micros.
  int64_t release(int64_t caught_up, int64_t now);
  // Returns the time of the next epoch that could release an event although no version has come, or kEndOfTime.
  int64_t next_release() const;

 private:
  struct Arrival {
    int64_t at = 0, highest_time = 0;
  };
  int64_t after_events_until(int64_t arrival) const;

  const int64_t delay_micros_, idle_micros_;
  std::vector<Arrival> arrivals_;  // Oldest first.
  // The recent time is that of the last versions, so that one version from the future does not release all later
  // events.
  int64_t recent_time_ = kNoWatermark, highest_time_ = kNoWatermark;
  int64_t advanced_at_ = 0;  // When the highest time last rose.
  int64_t caught_up_ = 0;
};
}  // namespace rs::weighted
