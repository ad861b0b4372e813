// Explains a time that is refused only because it names its zone by an abbreviation, such as CST.
#pragma once
#include <functional>
#include <optional>
#include <string_view>

#include "rows/value/convert.h"

namespace rs::rows {
// Returns a reason if `reads` accepts the text once a word of capitals in it is replaced by UTC.
std::optional<Reason> unknown_zone_in(std::string_view text, const std::function<bool(std::string_view)>& reads);
std::optional<Reason> unknown_zone_in(std::string_view text);  // For the forms of parse_time().
}  // namespace rs::rows
