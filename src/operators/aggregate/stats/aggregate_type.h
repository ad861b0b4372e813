// The result types of the aggregates, and the length of their lists.
#pragma once
#include <cstdint>
#include <span>
#include <string_view>

#include "format/data_type.h"

namespace rs {
struct Rules;

// `function` is a name that `stats` knows. The result has no name, and is kAny for any other function.
DataType aggregate_result_type(std::string_view function, std::span<const DataType> arguments);

// The greatest limit of list() and string_agg(). It is Aggregation::kMostValues for a job of release 0.5.0 or earlier,
// whose plan must stay the same in an update, and must open on the nodes of that release.
constexpr uint32_t kMostListValues = 100'000;
uint32_t most_list_values(const Rules& rules);
}  // namespace rs
