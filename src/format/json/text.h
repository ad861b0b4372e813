// The escapes of JSON strings, and the step from the JSON that we accept to the JSON that every reader accepts.
#pragma once
#include <string>
#include <string_view>

namespace rs {
// Writes the content of a string, given without its quotes, and returns the end of the result, which is never longer.
// A lone surrogate becomes U+FFFD, and a malformed escape is copied.
char* unescape_json(std::string_view escaped, char* to);

// Appends a text that JsonScanner accepts as one line that follows RFC 8259. NaN and the infinities become null; lone
// surrogates and bytes that are not UTF-8 become U+FFFD; line breaks and tabs between tokens become spaces.
// With `keeps_nan`, NaN and the infinities stay.
void put_strict_json(std::string_view json, std::string* out, bool keeps_nan = false);

// False only if put_strict_json() would change nothing but NaN and the infinities. Much faster than that function.
bool may_need_strict_json(std::string_view json);
}  // namespace rs
