// What a source can leave unread for a program whose lines are JSON objects.
#pragma once
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "rows/program/program.h"
#include "rows/program/value_range.h"

namespace rs::rows {
// Returns the paths that the program parses, or nothing if it or one of the `results` needs the whole line.
std::optional<std::vector<JsonPath>> typed_paths(const Program& program, std::span<const Slot> results);

// The same for a program whose lines are typed, and have a JSON object and a weight.
std::optional<std::vector<JsonPath>> weighted_paths(const Program& program, std::span<const Slot> results);
// Returns the slot into which such a program reads the object, or kMaxSlots if there is none.
Slot weighted_object(const Program& program);

// False only if the program's first filters reject every row whose values lie in these ranges. Later filters do not
// count, because a row that they reject may have been refused, or have advanced a clock. It indexes the tables of the
// program's lookups again unless a LookupTable of each exists.
using RangeOfPath = std::function<ValueRange(const JsonPath&)>;
bool may_select(const Program& program, const RangeOfPath& range_of);
}  // namespace rs::rows
