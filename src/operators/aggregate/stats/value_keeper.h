// An aggregate that keeps every value of a group, so that one group may be larger than memory
// (docs/internals/design/memory.md#large-groups).
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "operators/aggregate/stats/accumulator.h"

namespace rs::stats {
class ValueKeeper : public Aggregate {
 public:
  // It may leave its values to that aggregate of the same verb, whose result is always asked for first.
  virtual void share_with(ValueKeeper* /*earlier*/) {}
  virtual size_t count_values(GroupId group) const = 0;
  // Visits the values in the order of the bytes of `order`, which is the same for two values only if they count as one.
  // `part` is what merge() reads for this value. If it is empty, that is `order` after its length.
  using Visit = std::function<void(std::string_view order, std::string_view part)>;
  virtual void visit_sorted(GroupId group, const Visit& visit) const = 0;

  // These two pass the spilled values of one group, after its other parts have been merged and before its result is
  // asked for. `count` is the sum of count_values() for the visits that have spilled them.
  virtual void begin_spilled(GroupId group, uint64_t count) = 0;
  virtual void take_spilled(std::string_view order, std::string_view part) = 0;  // They come in order, each once.
};

// A keeper that only counts its values, which LargeSets may therefore hold in its place.
class DistinctCount : public ValueKeeper {
 public:
  virtual uint64_t value_bytes(GroupId group) const = 0;             // An estimate, which is 0 only without values.
  virtual void take_values(GroupId group, std::string* values) = 0;  // Appends each after its length, and forgets it.
  virtual void set_taken(GroupId group, uint64_t count) = 0;         // The result adds so many values.
};
}  // namespace rs::stats
