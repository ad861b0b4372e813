// The state of `sort COLUMNS`: all rows so far, in memory and in sorted runs (docs/design/0069-rows-between-tasks.md).
//
// The key of an entry is the order key of a row followed by its line, and its number is the size of the order key. No
// order key is a prefix of another, so sorting the keys of the entries orders the rows by their values, and ties by
// their text. The result therefore depends neither on the order of arrival nor on what has spilled.
#pragma once
#include <memory>

#include "engine/aggregate.h"

namespace rs {
class Scratch;

// With a null pointer everything stays in memory. finals_step() emits the lines in order.
std::unique_ptr<AggregateState> make_sorted_rows(Scratch* scratch);
}  // namespace rs
