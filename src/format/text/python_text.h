// Spells a job's text for Python. All text of a user enters a program through these functions.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace rs {
std::string python_bytes(std::string_view bytes);
std::string python_bytes(char byte);
// A str literal that gives these bytes when it is encoded as UTF-8 with "surrogateescape".
std::string python_str(std::string_view bytes);
bool is_python_text(std::string_view bytes);  // That literal has no surrogates, so it can be passed to Java.
std::string python_strs(const std::vector<std::string>& words);  // A list of them.

// The same pattern of paths for fnmatch. None: it has a backslash within brackets.
std::optional<std::string> python_glob(std::string_view pattern);
}  // namespace rs
