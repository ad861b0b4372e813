// The part of the JSON writer that needs no record to edit.
#pragma once
#include <cstring>

#include "format/text/byte_vector.h"
#include "rows/formats/format.h"

namespace rs::rows {
std::unique_ptr<FormatStep> make_json_columns_writer(const Write& write);  // REQUIRES: it has columns, but no objects.
void put_json_member(const Value& value, Write::Kind kind, std::string* out);

// Copies the text, and returns true if it is ASCII that needs no escapes.
inline bool copy_if_unescaped(std::string_view text, char* to) {
  const char* const from = text.data();
  const size_t size = text.size();
  const auto copy = [&](auto bytes, size_t at) {
    std::memcpy(&bytes, from + at, sizeof bytes);
    std::memcpy(to + at, &bytes, sizeof bytes);
    return bytes;
  };
  const auto escapes = [](auto words) {
    const auto bytes = reinterpret_cast<ByteVector>(words);
    return bits_of((bytes - 0x20 >= 0x60) | (bytes == '"') | (bytes == '\\'));
  };
  using Words = uint64_t __attribute__((vector_size(16)));
  if (size >= 16) {
    uint32_t found = escapes(copy(Words{}, size - 16));
    for (size_t at = 0; at + 16 < size; at += 16) found |= escapes(copy(Words{}, at));
    return found == 0;
  }
  if (size >= 8) return escapes(Words{copy(uint64_t{}, 0), copy(uint64_t{}, size - 8)}) == 0;
  if (size >= 4) return (escapes(Words{copy(uint32_t{}, 0), copy(uint32_t{}, size - 4)}) & 0x0f0f) == 0;
  if (size == 0) return true;
  const uint64_t ends = uint64_t{copy(uint8_t{}, 0)} << 8 | copy(uint8_t{}, size - 1);
  return (escapes(Words{ends, copy(uint8_t{}, size / 2)}) & 0x0103) == 0;
}
}  // namespace rs::rows
