// What `window` leaves in the RowBuilder for the stage that takes it.
#pragma once
#include <cstdint>
#include <optional>

#include "rows/time/windows.h"
#include "rows/value/value.h"

namespace rs {
struct PendingWindow {
  rows::FixedWindows fixed = {};
  int64_t gap_micros = 0;  // If it is positive, the windows are sessions, and `fixed` has no meaning.
  // These slots belong to the program that is being built. Without `time`, a row has the time of its epoch (E16).
  std::optional<rows::Slot> time = {};
  rows::Slot partition = 0, sequence = 0;  // Of rows::EventTime. They order rows of equal time.
};

// Marks the columns that hold the bounds of the fixed window whose result the row is. All rows of such a window are
// emitted in one epoch.
enum class WindowBound : uint8_t { kNone, kStart, kEnd };
}  // namespace rs
