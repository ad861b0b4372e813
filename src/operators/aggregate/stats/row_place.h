// Orders rows by their event time, and then by their place in the input.
#pragma once
#include <array>
#include <cstdint>
#include <span>

#include "base/check.h"
#include "operators/aggregate/stats/accumulator.h"

namespace rs::stats {
// The time, partition and sequence number of a row, and then its Position. The first three are 0 without event time.
using RowPlace = std::array<uint64_t, 8>;
constexpr uint64_t kTimeSignBit = uint64_t{1} << 63;  // Adding it keeps the order of times before 1970.

// Returns the place of in.rows[i]. `slots` holds the first three numbers, or is empty.
inline RowPlace place_of(const GroupedRows& in, size_t i, std::span<const rows::Slot> slots) {
  RS_CHECK(slots.size() <= 3, "five numbers remain for the position");
  RowPlace place = {0, 0, 0, in.first.epoch, in.first.split, in.first.task, in.first.piece, in.first.row + i};
  for (size_t n = 0; n < slots.size(); ++n)
    place[n] = static_cast<uint64_t>(in.slots[slots[n]][in.rows[i]].integer) + (n == 0 ? kTimeSignBit : 0);
  return place;
}
}  // namespace rs::stats
