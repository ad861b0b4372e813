// The rows of a batch that a step cannot process.
#pragma once
#include <cstdint>
#include <vector>

#include "base/status.h"

namespace rs::rows {
struct Refusal {
  uint32_t row = 0;
  Status why;
};
// A step that adds a row here leaves null in its result for that row. The same row may be added more than once, and
// its first reason counts.
using Refusals = std::vector<Refusal>;
}  // namespace rs::rows
