// Event time, watermarks and fixed windows on a DataFrame.
#pragma once
#include <string>
#include <vector>

#include "base/status.h"
#include "operators/planning/time_use.h"
#include "spark/stages/frame.h"

namespace rs::spark {
// These two return the time of each row, and give a streaming DataFrame its watermark.
StatusOr<Value> event_time(const Value& from, const TimeOptions& options, Frame* frame);
StatusOr<Value> processing_time(Frame* frame);

// Repeats each row for each of its windows, and sets Frame::window. `zone` is the value of zone=, if there is one.
Status add_windows(const Value& time, const rows::FixedWindows& windows, const std::string& zone, Frame* frame);

// The start and the end of the window in this struct column.
std::vector<Datum> window_bounds(const std::string& column);
}  // namespace rs::spark
