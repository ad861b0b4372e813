// Decides which stages emit the results of open windows under --emit changes, and which keep those of closed ones.
#pragma once
#include "plan/logical_plan.h"

namespace rs {
// Replaces the verb of a windowed aggregate with one that does, and marks its output as updated. For any other stage
// that takes a window, it adds a note with the reason. The properties of the node's edges must have been derived.
void emit_early_windows(LogicalPlan* plan, LogicalNode* node);

// The converter after a window with emit=changes forgets the results of closed windows. In a job with views it must
// keep them, because a later view or alert is filled from its state (V5). Any other converter, or null, is returned as
// it is.
VerbPtr keeping_closed_windows(const VerbPtr& converter);
}  // namespace rs
