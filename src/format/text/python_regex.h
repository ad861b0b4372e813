// Translates RE2's syntax into that of Python's `re`. The two differ in classes, case folding and Unicode versions, so
// RE2 itself is asked which characters each class matches, and the translation lists them.
#pragma once
#include <string>
#include <string_view>

#include "base/status.h"

namespace rs {
// `expression` is valid for Regex::Unit::kCharacters. The result is a raw str literal; it finds a match in the same
// lines, if these are decoded with "surrogateescape". An error's message names what has no translation.
StatusOr<std::string> python_regex(std::string_view expression);
}  // namespace rs
