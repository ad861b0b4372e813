// What the verbs that work with time tell each other and the planner.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "rows/expr/expression.h"
#include "rows/time/windows.h"

namespace rs {
// delay= and idle=, if the stage has them.
struct TimeOptions {
  std::optional<int64_t> delay_micros = {};
  std::optional<int64_t> idle_micros = {};  // Zero stands for idle=off.
  bool any() const { return delay_micros || idle_micros; }
};

// fill= and for=: the results of the windows in which a key has no rows.
struct WindowFill {
  enum class Kind : uint8_t { kNone, kZero, kNull, kPrevious };  // The numbers are stored in plans.
  static constexpr int64_t kDefaultWindows = 1000, kMostWindows = 1'000'000;
  Kind kind = Kind::kNone;
  int64_t windows = 0;  // How many are filled after each one that has rows of the key.
  bool operator==(const WindowFill&) const = default;
  bool is_on() const { return kind != Kind::kNone; }
};

// A `window` stage that the next aggregate or join has yet to take.
struct PendingWindow {
  rows::FixedWindows fixed = {};
  int64_t gap_micros = 0;  // If it is positive, the windows are sessions, and `fixed` has no meaning.
  // The value of `on TIME` in the current program, and its text. Without it, windows follow the epoch's time.
  std::optional<rows::Slot> time = {};
  std::string time_text = {};
  TimeOptions options = {};
  WindowFill fill = {};
  uint32_t row_count = 0;     // If it is positive, each window has so many rows, and `fixed` has no meaning.
  bool shows_open = false;    // From emit=changes: the result includes the windows that are still open.
  int64_t update_micros = 0;  // From late=update: for so long after its end, a window still takes rows.

  bool is_session() const { return gap_micros > 0; }
};

// As a lag: the value is not before the start of the row's window (OutputSpec::awaits_open_windows).
constexpr int64_t kWithinWindow = -1;

// The time that a stateful verb follows on one of its inputs.
struct TimeUse {
  bool is_event_time =
      false;  // Otherwise it is the epoch's time, and a live job closes epochs even without input (E16).
  TimeOptions options = {};
  std::optional<int64_t> lag_micros = {};  // See RowProperties::lag_of().
};
}  // namespace rs
