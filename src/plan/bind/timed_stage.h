// What the row verbs tell the planner about a stateful stage that follows time or joins.
#pragma once
#include <optional>
#include <vector>

#include "operators/table/time_use.h"

namespace rs {
struct TimedStage {
  std::vector<std::optional<TimeUse>> uses;  // For its input, or for the left and the right one of a join.
  bool takes_updates = false;                // It gives a meaningful result even if rows replace earlier ones.
};
}  // namespace rs
