// Plans the stages that an update puts directly before a program or a sink, so that they work on the lines which that
// program or sink has received from the old job (E24). Pure.
#pragma once
#include <optional>
#include <vector>

#include "lifecycle/repair_plan.h"

namespace rs {
struct PlannedInputRepair {
  std::vector<OperatorSpecPtr> chain;  // For TaskSpec::input_repair. It is never empty.
  TaskSpec receiver;                   // The program or the sink after it.
  std::optional<uint32_t> group = {};  // Of that program, in the new graph.
  bool keeps_values = false;           // It only drops rows and columns, so a row may pass through it twice.
};

// Returns nothing unless the jobs differ only in such stages, and the lines still have all that those need.
std::optional<PlannedInputRepair> plan_input_repair(const RepairRequest& request);
}  // namespace rs
