// Copies a text that is usually short, and tests its bytes on the way.
#pragma once
#include <bit>
#include <cstring>
#include <string_view>

#include "format/text/byte_vector.h"

namespace rs {
// Returns true if any byte passes `test`, which maps a ByteVector to ByteTests and must fail for zero. Short texts are
// moved in two overlapping words, so that no byte outside them is touched.
template <class Test>
[[gnu::always_inline]] inline bool copy_and_find(std::string_view text, char* to, Test test) {
  using Words = uint64_t __attribute__((vector_size(16)));
  const char* const from = text.data();
  const size_t size = text.size();
  const auto move = [&](auto word, size_t at) {
    std::memcpy(&word, from + at, sizeof word);
    std::memcpy(to + at, &word, sizeof word);
    return word;
  };
  Words words = {};
  if (size > 16) {
    ByteTests found = test(move(ByteVector{}, size - 16));
    for (size_t at = 0; at + 16 < size; at += 16) found |= test(move(ByteVector{}, at));
    return bits_of(found) != 0;
  }
  if (size >= 8)
    words = Words{move(uint64_t{}, 0), move(uint64_t{}, size - 8)};
  else if (size >= 4)
    words = Words{move(uint32_t{}, 0), move(uint32_t{}, size - 4)};
  else if (size > 0)
    words = Words{move(uint8_t{}, 0) | uint64_t{move(uint8_t{}, size / 2)} << 8, move(uint8_t{}, size - 1)};
  return bits_of(test(std::bit_cast<ByteVector>(words))) != 0;
}

// Returns the end of the copy. For a few bytes it is faster than a call of memcpy.
[[gnu::always_inline]] inline char* copy_short(std::string_view text, char* to) {
  if (text.size() > 64)
    std::memcpy(to, text.data(), text.size());
  else
    copy_and_find(text, to, [](ByteVector) { return ByteTests{}; });
  return to + text.size();
}
}  // namespace rs
