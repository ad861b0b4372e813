// The converter that follows a window with emit=changes.
#pragma once
#include "operators/verb.h"

namespace rs::weighted {
// As it is planned, it forgets the results of closed windows. In a job with views it must keep them, because a later
// view or alert is filled from its state (V5). Any other converter is returned as it is.
VerbPtr keeping_closed_windows(const VerbPtr& converter);
}  // namespace rs::weighted
