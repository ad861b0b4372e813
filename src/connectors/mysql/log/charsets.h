// The log has each text in the character set of its column. The server supplies the tables that convert them. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace rs::mysql {
struct Charset {
  std::vector<std::string> characters = {};  // The UTF-8 of each of its 256 bytes. It is empty for UTF-8 itself.

  // The result refers to `text` or to *buffer.
  std::string_view to_utf8(std::string_view text, std::string* buffer) const {
    if (characters.empty()) return text;
    buffer->clear();
    for (const char byte : text) buffer->append(characters[static_cast<uint8_t>(byte)]);
    return *buffer;
  }
};

// By the ids of their collations. A character set with several bytes for a character is missing, unless it is UTF-8.
using Charsets = std::map<uint64_t, std::shared_ptr<const Charset>>;
}  // namespace rs::mysql
