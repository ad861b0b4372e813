// Runs a ReadTime step.
#pragma once
#include <span>

#include "format/partition_clock.h"
#include "rows/program/program.h"
#include "rows/value/refusals.h"

namespace rs::rows {
// `clock` is that of the rows' partition, or null.
void run_read_time(const ReadTime& step, const PartitionClock* clock, std::span<Column> slots, Selected rows,
                   Refusals* refusals);
}  // namespace rs::rows
