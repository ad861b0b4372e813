// What is known about the time columns of the rows that a stage in event time passes on (docs/internals/design.md, T7).
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operators/planning/row_builder.h"

namespace rs {
// As a lag: the value is one of the row's event times, but perhaps not the one that the last stage has followed. The
// planner holds the watermark back by the distance between such times (plan/lowering/time_spread.h).
constexpr int64_t kAmongTimes = -2;

// The same as RowProperties::lag_of(), but with Rules::holds_watermarks it also sees through a cast to a time.
std::optional<int64_t> lag_of_time(rows::Slot time, const RowBuilder& rows);

// Appends the node `root` and all that it is computed from to *to, and returns its index there.
uint32_t copy_subtree(const rows::Expression& from, uint32_t root, rows::Expression* to);

struct MovedTime {
  RowColumn base;
  int64_t micros = 0;
};
// Separates the constant durations from a value such as t + 5m. The base of any other value is that value.
MovedTime without_constant_move(const RowColumn& time, RowBuilder* rows);

struct PassedTime {
  std::string name;
  bool is_followed = false;  // It has the value of the time that the stage follows.
};
// Returns the columns for which a stage that follows `time` can pass a watermark on. Call it before the stage ends the
// program. The result is empty without Rules::holds_watermarks.
std::vector<PassedTime> passed_times(rows::Slot time, const RowBuilder& rows);
// Marks those columns after the program has ended. `lag` is that of the followed time, and `prefix` begins each name.
void mark_passed_times(const std::vector<PassedTime>& times, int64_t lag, const std::string& prefix, RowBuilder* rows);
}  // namespace rs
