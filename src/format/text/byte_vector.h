// Tests 16 bytes at a time, inline. It uses only what every x86-64 and arm64 processor has, so it suits texts that are
// too short to pay for a call of the kernels in kernels.h.
#pragma once
#include <algorithm>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <vector>

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

namespace rs {
using ByteVector = uint8_t __attribute__((vector_size(16)));
using ByteTests = decltype(ByteVector{} == 0);  // Each byte is all ones or all zeros.

inline ByteVector load_bytes(const char* at) {
  ByteVector bytes;
  std::memcpy(&bytes, at, sizeof bytes);
  return bytes;
}
inline ByteVector each_byte(char byte) { return ByteVector{} + static_cast<uint8_t>(byte); }

// Bit i of the result is the outcome for byte i.
inline uint32_t bits_of(ByteTests tests) {
#if defined(__SSE2__)
  return static_cast<uint32_t>(_mm_movemask_epi8(reinterpret_cast<__m128i>(tests)));
#else
  constexpr uint64_t kOwnBit = 0x8040201008040201, kSum = 0x0101010101010101;
  uint64_t halves[2];
  std::memcpy(halves, &tests, sizeof halves);
  return static_cast<uint32_t>((halves[0] & kOwnBit) * kSum >> 56 | (halves[1] & kOwnBit) * kSum >> 56 << 8);
#endif
}

// The same for the 32 bytes at `at`. `test` maps a ByteVector to ByteTests.
template <class Test>
inline uint32_t bits_of_32(const char* at, Test test) {
  return bits_of(test(load_bytes(at))) | bits_of(test(load_bytes(at + 16))) << 16;
}

// A copy of a text followed by zeros, so that a scanner can read ahead without checking for the end.
class PaddedText {
 public:
  static constexpr size_t kPadding = 64;

  const char* assign(std::string_view text) {
    if (bytes_.size() < text.size() + kPadding) bytes_.resize(2 * text.size() + kPadding);
    std::memset(std::copy(text.begin(), text.end(), bytes_.data()), 0, kPadding);
    return bytes_.data();
  }
  const char* data() const { return bytes_.data(); }

 private:
  std::vector<char> bytes_;
};
}  // namespace rs
