// Messages on standard error that are not errors. A note reports what a command does, and -q hides it. A warning says
// that the result may be wrong or incomplete, and nothing hides it.
#pragma once
#include <string>
#include <string_view>

namespace rs {
// Each returns a whole line, as text or as JSON.
std::string note_line(std::string_view text, bool json);
std::string warning_line(std::string_view text, bool json);
}  // namespace rs
