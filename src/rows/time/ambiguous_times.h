// Recognizes texts that read as a time, but probably mean another one. spark/python/event_times.py has the same rules.
#pragma once
#include <cstdint>
#include <string_view>

namespace rs::rows {
// What the name of a column says about the numbers in it. The values are stored in plans.
enum class NameHint : uint8_t { kNothing, kDates, kSeconds };
NameHint hint_of_name(std::string_view name);

enum class NumericDate : uint8_t {
  kNone,
  kDayNumber,  // 46082.5, by which a spreadsheet counts the days of the years 1970 to 2099.
  kShort,      // 260301, with the year first or last.
  kLong,       // 20260301, 202603011000, 20260301100005 or 20260301100005123.
};
NumericDate date_in_number(std::string_view text);

bool starts_with_clock(std::string_view text);  // 9:05, or 10:00:05,120.
bool is_compact_clock(std::string_view text);   // 100005.
}  // namespace rs::rows
