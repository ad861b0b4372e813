// The earliest times at which a task, or any task after it, has work to do without further input (E22). An idle pacer
// closes an empty epoch only when one of them is reached, or when the clocks of its own input change.
#pragma once
#include <algorithm>

#include "base/watermark.h"

namespace rs {
// Both times are in microseconds since 1970, and kEndOfTime means never. A time that is too early only costs an epoch.
struct Deadline {
  int64_t epoch_micros = kEndOfTime;  // In the time of epochs (E16).
  int64_t pause_micros = kEndOfTime;  // In the time that passes during a pause (InputStatus::pause_time).
  bool operator==(const Deadline&) const = default;
};
constexpr Deadline kUnknownDeadline{kNoWatermark, kNoWatermark};  // Assumed for a task that has not stated its own.

constexpr Deadline earliest(const Deadline& a, const Deadline& b) {
  return {std::min(a.epoch_micros, b.epoch_micros), std::min(a.pause_micros, b.pause_micros)};
}
}  // namespace rs
