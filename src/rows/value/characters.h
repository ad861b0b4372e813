// The characters of UTF-8 text. Input may hold any bytes, so none of this relies on the text being valid.
#pragma once
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "base/check.h"

namespace rs::rows {
inline bool continues_character(char byte) { return (byte & 0xc0) == 0x80; }

// The length of the character with which `text` starts, or 0 if it is not valid. Surrogates and overlong forms are not.
inline size_t valid_character_bytes(std::string_view text) {
  RS_CHECK(!text.empty(), "there is a first byte");
  const auto lead = static_cast<unsigned char>(text[0]);
  if (lead < 0x80) return 1;
  const size_t size = lead >= 0xf0 ? 4 : (lead >= 0xe0 ? 3 : 2);
  if (lead < 0xc2 || lead > 0xf4 || text.size() < size) return 0;
  if (!std::ranges::all_of(text.substr(1, size - 1), continues_character)) return 0;
  const auto second = static_cast<unsigned char>(text[1]);
  const bool overlong = (lead == 0xe0 && second < 0xa0) || (lead == 0xf0 && second < 0x90);
  const bool unassignable = (lead == 0xed && second > 0x9f) || (lead == 0xf4 && second > 0x8f);
  return overlong || unassignable ? 0 : size;
}

// A byte that is not part of a valid character counts as a character, so Latin-1 text gets the expected lengths.
inline std::string_view first_character(std::string_view text) {
  return text.substr(0, std::max<size_t>(valid_character_bytes(text), 1));
}

// The number of bytes in the first `characters` characters.
inline size_t bytes_of_characters(std::string_view text, size_t characters) {
  size_t at = 0;
  for (; characters > 0 && at < text.size(); --characters)
    at += (text[at] & 0x80) == 0 ? 1 : first_character(text.substr(at)).size();
  return at;
}

inline size_t count_characters(std::string_view text) {
  size_t characters = 0;
  for (size_t at = 0; at < text.size(); ++characters)
    at += (text[at] & 0x80) == 0 ? 1 : first_character(text.substr(at)).size();
  return characters;
}

inline bool is_all_ascii(std::string_view text) {
  uint64_t seen = 0;
  uint64_t word = 0;
  if (text.size() < sizeof word) return std::ranges::none_of(text, [](char byte) { return (byte & 0x80) != 0; });
  for (size_t at = 0; at < text.size(); at += sizeof word) {
    std::memcpy(&word, text.data() + std::min(at, text.size() - sizeof word), sizeof word);
    seen |= word;
  }
  return (seen & 0x8080808080808080) == 0;
}

inline bool is_strict_utf8(std::string_view text) {
  if (is_all_ascii(text)) return true;
  while (!text.empty()) {
    const bool is_ascii = text.size() >= 8 && is_all_ascii(text.substr(0, 8));
    const size_t valid = is_ascii ? 8 : (text[0] & 0x80) == 0 ? 1 : valid_character_bytes(text);
    if (valid == 0) return false;
    text.remove_prefix(valid);
  }
  return true;
}
}  // namespace rs::rows
