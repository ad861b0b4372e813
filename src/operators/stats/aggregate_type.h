// The result types of the aggregates.
#pragma once
#include <span>
#include <string_view>

#include "format/data_type.h"

namespace rs {
// `function` is a name that `stats` knows. The result has no name, and is kAny for any other function.
DataType aggregate_result_type(std::string_view function, std::span<const DataType> arguments);
}  // namespace rs
