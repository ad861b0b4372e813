// The state of `sort COLUMNS`: all rows so far, in memory and in sorted runs
// (docs/internals/design/rows.md#sort).
//
// The key of an entry is the order key of a row followed by its line, and its number is the size of the order key. No
// order key is a prefix of another, so sorting the keys of the entries orders the rows by their values, and ties by
// their text. The result therefore depends neither on the order of arrival nor on what has spilled.
#pragma once
#include <functional>
#include <memory>
#include <string_view>

#include "engine/aggregate.h"

namespace rs {
class Scratch;

class SortedState : public AggregateState {
 public:
  // Like finals_step(), but it passes on the whole key of each entry, which may have any bytes.
  virtual StatusOr<bool> sorted_step(const std::function<void(std::string_view key)>& visit) = 0;
};

// With a null pointer everything stays in memory. finals_step() emits the lines in order.
std::unique_ptr<SortedState> make_sorted_rows(Scratch* scratch);
}  // namespace rs
