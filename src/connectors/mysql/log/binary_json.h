// Prints a value of the type JSON from its binary form, byte for byte as the server does. Pure.
#pragma once
#include <string>
#include <string_view>

namespace rs::mysql {
bool print_binary_json(std::string_view bytes, std::string* out);  // It appends. Returns false if they are malformed.
}  // namespace rs::mysql
