// When the results of tumbling and hopping windows appear.
#pragma once
#include "engine/operator_spec.h"
#include "rows/time/windows.h"

namespace rs {
// The result refers to `windows`.
inline ResultTiming window_timing(const rows::FixedWindows& windows) {
  return {.kind = ResultTiming::Kind::kEventTime,
          .completed_at = [&windows](int64_t time) { return rows::WindowAssigner(windows).pane_of(time).latest_end; },
          .oldest_after =
              [&windows](int64_t watermark) {
                const rows::WindowAssigner assigner(windows);
                return assigner.window_start(assigner.first_open_window(watermark));
              },
          .last_end =
              [&windows](int64_t watermark) {
                const rows::WindowAssigner assigner(windows);
                return assigner.window_end(assigner.first_open_window(watermark) - 1);
              },
          .has_windows = true};
}
}  // namespace rs
