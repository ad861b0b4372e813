// A time zone whose offsets are part of an expression, so that a deletion is computed as its insertion was, whichever
// version of the time zone database a node has (R3).
#pragma once
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "rows/expr/expression.h"
#include "rows/time/zone.h"

namespace rs::rows {
constexpr char kPinnedZoneSign = '@';  // It follows the name of the zone, and precedes its offsets.

// Appends the offsets to the name of the zone in each call of timezone() and to_utc().
void pin_zones(Expression* expression);
// Adds the constants that hold the offsets of a zone, including those that describe windows.
void add_pinned_zones(const Expression& expression, std::set<std::string>* zones);
// Reads the text after the sign.
std::optional<Zone> read_pinned_zone(std::string_view text);

// These return the offset in seconds, or nothing outside the years that a Zone covers. A wall time that occurs twice is
// the later one, and one that is skipped has the offset before the change.
std::optional<int32_t> offset_at_time(const Zone& zone, int64_t seconds);
std::optional<int32_t> offset_at_wall_time(const Zone& zone, int64_t wall_seconds);
}  // namespace rs::rows
