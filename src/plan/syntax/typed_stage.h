// Finds the end of a stage that is read as typed, in which `>`, `||` and parentheses belong to expressions.
#pragma once
#include <cstddef>
#include <string_view>

namespace rs {
// Returns the offset of the `|` or `>` that ends the stage whose arguments begin at `begin`, or else the size of the
// line.
// `compares` says that the whole stage is a condition.
size_t typed_stage_end(std::string_view line, size_t begin, bool compares);
// Returns the offset of the quote that closes the one at `open`, or `open` if there is none.
size_t closing_quote(std::string_view line, size_t open);
}  // namespace rs
