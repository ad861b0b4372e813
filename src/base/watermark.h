// Watermarks, in microseconds since 1970. A watermark W promises that no more rows will come for a window that ends at
// or before W (docs/internals/design.md, T1 to T7).
#pragma once
#include <cstdint>
#include <limits>

namespace rs {
inline constexpr int64_t kNoWatermark = std::numeric_limits<int64_t>::min();  // Any row may still come.
inline constexpr int64_t kEndOfTime = std::numeric_limits<int64_t>::max();    // No row will come.

// Subtracts a span of at most 10,000 years. The two special values stay as they are.
constexpr int64_t held_back(int64_t watermark, int64_t micros) {
  return watermark == kNoWatermark || watermark == kEndOfTime ? watermark : watermark - micros;
}

// How far time has advanced for a stateful operator at the end of an epoch. No member ever decreases.
struct TimeProgress {
  int64_t left = kNoWatermark;  // The lowest watermark of its channels; for a join, of those of the left input.
  int64_t right = kEndOfTime;   // Only a join has a right input.
  int64_t epoch_micros = 0;     // The epoch's time (E16).
  constexpr int64_t lowest() const { return left < right ? left : right; }
  bool operator==(const TimeProgress&) const = default;
};
}  // namespace rs
