// The character sets in which a client may send and receive text. The server's own is UTF-8. Pure.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace rs::serve {
enum class ClientEncoding : uint8_t { kUtf8, kLatin1, kWindows1252 };

std::string from_client(ClientEncoding encoding, std::string_view text);
// Converts what follows `begin`. A character that the encoding lacks becomes a question mark, and the result is false.
bool to_client(ClientEncoding encoding, size_t begin, std::string* text);
}  // namespace rs::serve
