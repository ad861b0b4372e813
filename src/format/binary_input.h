// Names binary input that a job reads as text. Archives are refused before that, and containers decoded (packing.h).
#pragma once
#include <string>
#include <string_view>

namespace rs {
// Returns a phrase such as "an ORC file", or an empty text if an input with this beginning looks like text.
std::string_view binary_input_kind(std::string_view beginning);
std::string binary_warning(std::string_view beginning, std::string_view name);  // Empty in the same case.
}  // namespace rs
