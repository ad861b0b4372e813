#include "serve/client_encoding.h"

#include <algorithm>
#include <array>
#include <map>

#include "format/table/cells.h"
#include "format/text/utf8_bytes.h"

namespace rs::serve {
namespace {
constexpr unsigned kFirstWideByte = 0x80, kLastByte = 0xff;
using BytesOfCharacters = std::map<std::string, char, std::less<>>;

BytesOfCharacters bytes_of_characters(ClientEncoding encoding) {
  BytesOfCharacters bytes;
  for (unsigned code = kFirstWideByte; code <= kLastByte; ++code) {
    const auto byte = static_cast<char>(code);
    bytes[from_client(encoding, {&byte, 1})] = byte;
  }
  return bytes;
}

bool continues_character(char byte) { return (byte & 0xC0) == 0x80; }
}  // namespace

std::string from_client(ClientEncoding encoding, std::string_view text) {
  std::string converted;
  if (encoding != ClientEncoding::kLatin1) {
    put_as_utf8(text, encoding == ClientEncoding::kUtf8 ? Encoding::kUtf8 : Encoding::kWindows1252, &converted);
    return converted;
  }
  for (std::array<char, 4> bytes{}; const char byte : text)
    converted.append(bytes.data(), write_utf8(static_cast<uint8_t>(byte), bytes.data()));
  return converted;
}

bool to_client(ClientEncoding encoding, size_t begin, std::string* text) {
  if (encoding == ClientEncoding::kUtf8) return true;
  static const BytesOfCharacters kLatin1 = bytes_of_characters(ClientEncoding::kLatin1),
                                 kWindows1252 = bytes_of_characters(ClientEncoding::kWindows1252);
  const BytesOfCharacters& bytes = encoding == ClientEncoding::kLatin1 ? kLatin1 : kWindows1252;
  const std::string given = text->substr(begin);
  text->resize(begin);
  bool is_complete = true;
  for (auto at = given.begin(); at != given.end();) {
    if (static_cast<uint8_t>(*at) < kFirstWideByte) {
      text->push_back(*at++);
      continue;
    }
    const auto end = std::find_if_not(at + 1, given.end(), continues_character);
    const auto found = bytes.find(std::string_view(at, end));
    is_complete &= found != bytes.end();
    text->push_back(found != bytes.end() ? found->second : '?');
    at = end;
  }
  return is_complete;
}
}  // namespace rs::serve
