// Upper and lower case by Unicode's one-to-one mappings, whatever the locale is.
#pragma once
#include <string>
#include <string_view>

namespace rs::rows {
// Appends the converted text. Bytes that are not valid UTF-8 are copied.
void put_in_case(std::string_view text, bool upper, std::string* out);
}  // namespace rs::rows
