// The names of the functions that are window functions even without `over`. All names are in lower case.
#pragma once
#include <algorithm>
#include <string_view>

#include "rows/expr/syntax.h"

namespace rs::rows {
constexpr std::string_view kRunningPrefix = "running_", kMovingPrefix = "moving_";

// Returns `sum` for running_sum and moving_sum, and so for each aggregate. For other names the result is empty.
inline std::string_view aggregate_in_window_name(std::string_view name) {
  for (const std::string_view prefix : {kRunningPrefix, kMovingPrefix})
    if (name.starts_with(prefix) && is_aggregate_name(name.substr(prefix.size()))) return name.substr(prefix.size());
  return {};
}

inline bool is_window_name(std::string_view name) {
  constexpr std::string_view kNames[] = {"row_number", "rank",      "dense_rank", "percent_rank", "cume_dist",
                                         "ntile",      "lag",       "lead",       "first_value",  "last_value",
                                         "nth_value",  "fill_down", "fill_up"};
  return std::ranges::count(kNames, name) > 0 || !aggregate_in_window_name(name).empty();
}
}  // namespace rs::rows
