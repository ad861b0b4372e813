// How the type of a topic's rows grows.
#pragma once
#include "format/data_type.h"

namespace rs {
// Appends the members of `more` that *type lacks, at any depth. An integer or a float becomes a wider number, and a
// decimal gains digits, if `more` has that type. Any other difference leaves *type as it is, so one odd value changes
// no column.
void widen_type(const DataType& more, DataType* type);

// Removes the members, at any depth, whose type is not known yet. Returns false if nothing is known of *type itself.
bool remove_unknown_members(DataType* type);
}  // namespace rs
