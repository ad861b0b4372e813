// Arithmetic on masks that have one bit for each of 64 bytes.
#pragma once
#include <cstddef>
#include <cstdint>

namespace rs {
// Returns the bits from each opening quote up to, but not including, its closing quote. `before` is the result for the
// previous 64 bytes.
inline uint64_t quoted_bits(uint64_t quotes, uint64_t before) {
#pragma GCC unroll 6
  for (int step = 0; step < 6; ++step) quotes ^= quotes << (1 << step);
  return quotes ^ (0 - (before >> 63));
}

// std::popcount is a library call unless the build requires a recent processor.
inline size_t count_mask_bits(uint64_t mask) {
  mask -= mask >> 1 & 0x5555555555555555;
  mask = (mask & 0x3333333333333333) + (mask >> 2 & 0x3333333333333333);
  return ((mask + (mask >> 4)) & 0x0f0f0f0f0f0f0f0f) * 0x0101010101010101 >> 56;
}
}  // namespace rs
