// The encodings that the client protocol of MySQL and its binary log share.
#pragma once
#include <cstdint>
#include <string_view>

#include "base/bytes.h"

namespace rs::mysql {
// REQUIRES: there are at most eight bytes.
inline uint64_t big_endian(std::string_view bytes) {
  uint64_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

// Reads a little-endian number of at most eight bytes.
inline uint64_t take_number(ByteReader* in, size_t size) {
  const std::string_view bytes = in->raw(size);
  uint64_t number = 0;
  for (size_t i = bytes.size(); i-- > 0;) number = number << 8 | static_cast<uint8_t>(bytes[i]);
  return number;
}

// The first byte of such a number is either its value, or says how many bytes follow.
inline uint64_t take_packed(ByteReader* in) {
  const auto first = in->fixed<uint8_t>();
  return first < 0xfc ? first : take_number(in, first == 0xfc ? 2 : first == 0xfd ? 3 : 8);
}

inline std::string_view take_packed_text(ByteReader* in) { return in->raw(take_packed(in)); }
inline std::string_view take_rest(ByteReader* in) { return in->raw(in->remaining()); }
}  // namespace rs::mysql
