// Quoting of words for messages and for the text of a job.
#pragma once
#include <string>
#include <string_view>

namespace rs {
// The word as a person would type it into a job: bare where it can be, else in single quotes.
std::string quote_word(std::string_view word);
}  // namespace rs
