// Plans how a value becomes an event time: the inference of a missing year, and the checks for ambiguous times. Neither
// function does anything in a job without Rules::checks_times.
#pragma once
#include "operators/planning/row_builder.h"

namespace rs {
// Adds a rows::ReadTime step, and returns the slot that `time` has to read instead of its own. No column changes.
rows::Slot plan_read_time(const rows::EventTime& time, RowBuilder* rows);

// Records that the rows may have times in 1900 from now on, and warns if `value` is such a time.
void note_formats_without_year(const rows::Expression& value, ProgramBuilder* rows);
}  // namespace rs
