// The text of a stage, as a task reports it.
#pragma once
#include <string_view>

namespace rs {
// Removes a prefix such as "4x " or "2-16x ", which is out of date after a rescale.
inline std::string_view without_task_count(std::string_view operation) {
  const size_t end = operation.find_first_not_of("0123456789-");
  const bool has_count = end > 0 && end != std::string_view::npos && operation.substr(end).starts_with("x ");
  return has_count ? operation.substr(end + 2) : operation;
}
}  // namespace rs
