// Decides which stages emit the results of open windows under --emit changes.
#pragma once
#include "plan/logical_plan.h"

namespace rs {
// Replaces the verb of a windowed aggregate with one that does, and marks its output as updated. For any other stage
// that takes a window, it adds a note with the reason. The properties of the node's edges must have been derived.
void emit_early_windows(LogicalPlan* plan, LogicalNode* node);
}  // namespace rs
