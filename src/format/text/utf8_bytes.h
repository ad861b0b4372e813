// Checking and writing UTF-8.
#pragma once
#include <cstdint>
#include <cstring>
#include <string_view>

namespace rs {
inline constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

// Writes one to four bytes and returns their end.
inline char* write_utf8(char32_t code, char* to) {
  constexpr uint8_t kLeads[] = {0, 0xc0, 0xe0, 0xf0};
  const int more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  *to++ = static_cast<char>(kLeads[more] | code >> 6 * more);
  for (int i = more; i-- > 0;) *to++ = static_cast<char>(0x80 | (code >> 6 * i & 0x3f));
  return to;
}

// Checks lead and continuation bytes; surrogates and overlong forms of three or four bytes pass.
inline bool is_utf8(std::string_view text) {
  for (size_t i = 0; i < text.size();) {
    if (uint64_t words[2]; text.size() - i >= sizeof words) {
      std::memcpy(words, text.data() + i, sizeof words);
      if (((words[0] | words[1]) & 0x8080808080808080) == 0) {
        i += sizeof words;
        continue;
      }
    }
    const auto byte = static_cast<uint8_t>(text[i++]);
    if (byte < 0x80) continue;
    if (byte < 0xc2 || byte > 0xf4) return false;
    for (int more = byte >= 0xf0 ? 3 : byte >= 0xe0 ? 2 : 1; more > 0; --more)
      if (i == text.size() || (text[i++] & 0xc0) != 0x80) return false;
  }
  return true;
}
}  // namespace rs
