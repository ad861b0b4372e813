// An update can give the state of one stage to several. Each needs clocks of its own (T8), which begin as a copy of the
// original's. The id of such a set tells which one it copies, so the log needs no record of the copying.
#pragma once
#include <cstdint>
#include <string>

#include "base/hash.h"

namespace rs {
constexpr int kBitsOfClockCopy = 24;  // These low bits of the id tell the copies of one set apart.

inline uint64_t copied_clock_set(uint64_t original, uint64_t distinction) {
  const uint64_t mask = (uint64_t{1} << kBitsOfClockCopy) - 1;
  return (hash64("copy of " + std::to_string(original)) & ~mask) | (distinction & mask);
}

inline bool is_copy_of_clock_set(uint64_t set, uint64_t original) { return copied_clock_set(original, set) == set; }
}  // namespace rs
