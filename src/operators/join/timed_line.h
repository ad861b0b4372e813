// The lines that reach an operator whose timers follow event time.
#pragma once
#include "operators/planning/row_builder.h"

namespace rs {
// Returns a slot with the line after its place in the order of time, as engine/framed/timed_input.h reads it. The step
// must yield the partition and the sequence number.
rows::Slot timed_line(const rows::EventTime& step, rows::Slot line, RowBuilder* rows);
}  // namespace rs
