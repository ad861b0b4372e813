// Decides when a terminal shows the current rows of a live job, and in which order.
#pragma once
#include <vector>

#include "cli/console.h"
#include "plan/job.h"

namespace rs {
inline bool can_redraw(const Console& console) {
  return console.stdout_is_terminal && console.environment("TERM").value_or("dumb") != "dumb";
}

// True if the result of this live job cannot be shown correctly without changes=weights on its last sink.
bool needs_weights_on_terminal(const JobSpec& job);

// Changes have no order, so the display restores it. Returns the stages that it must apply to the current rows: the
// last `sort` or `top`, and those after it. They leave *job, except for a `top` and its `by`, which keep the rows few.
std::vector<StageSpec> take_ordering_stages(JobSpec* job);
}  // namespace rs
