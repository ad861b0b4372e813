// How the type of a topic's rows grows.
#pragma once
#include "codecs/message_codec.h"
#include "format/data_type.h"

namespace rs {
// Appends the members of `more` that *type lacks, at any depth. An integer or a float becomes a wider number, and a
// decimal gains digits, if `more` has that type. Any other difference leaves *type as it is, so one odd value changes
// no column.
void widen_type(const DataType& more, DataType* type);

// True if all parts of the type are either those of `planned`, which may be null, or are guessed from their values as
// the same kind or as a wider number.
bool is_planned_or_guessed(const DataType& type, const DataType* planned);

// Gives the members of *observed that `planned` lacks the types that they have in `origin`, and widens the others.
void adopt_types(const DataType& origin, const DataType* planned, DataType* observed);

// Removes the members, at any depth, whose type is not known yet, which may leave a struct empty. The elements of a
// list and the values of a map cannot be left out, so they become JSON.
void remove_unknown_members(DataType* type);

// Returns the type from which the schema was derived, if it was. Unlike row_type(), it tells an empty struct from JSON.
DataType derived_row_type(MessageSchema* schema);
}  // namespace rs
