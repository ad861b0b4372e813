// A job keeps the types with which it was planned, so a sink notices only by its values that a column of the source has
// been widened.
#pragma once
#include <string_view>

namespace rs::postgres {
// True for the types of column_types.h that have a wider one.
bool can_widen(std::string_view type);
// Returns the type that a column needs in order to hold the number exactly, or an empty text if its own does.
std::string_view wider_type(std::string_view type, std::string_view number);
}  // namespace rs::postgres
