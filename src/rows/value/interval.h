// Intervals whose months, days and microseconds are kept apart, as in PostgreSQL.
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

#include "rows/value/arena.h"
#include "rows/value/value.h"

namespace rs::rows {
struct CalendarInterval {
  int64_t months = 0, days = 0, micros = 0;
  int nanos = 0;  // From 0 to 999, to be added. Only a sink looks at them, to see that it would lose them.
};

// Reads P1Y2M3DT4H, 1 year 2 mons 3 days 04:00:00, 1d4h and the like. Each part may have a sign.
std::optional<CalendarInterval> parse_calendar_interval(std::string_view text);
std::optional<CalendarInterval> as_calendar_interval(const Value& value);  // Of a text or a kDuration.

// Returns a kDuration that counts a month as 30 days, which is how intervals are compared. Months and days are kept in
// its spelling, which has the ISO form. nullopt: it is too long.
std::optional<Value> interval_value(const CalendarInterval& interval, Arena* arena);
}  // namespace rs::rows
