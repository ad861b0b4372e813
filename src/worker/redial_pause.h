// How long a transport waits before it reports a broken connection to the task that dialled it. The task dials again as
// soon as it hears of the break, so without this pause it would spin for as long as its peer is unreachable.
#pragma once
#include <algorithm>
#include <cstdint>

#include "base/time.h"

namespace rs {
// Returns the pause that follows `previous_ns`, which is 0 for the first break.
inline int64_t next_redial_pause_ns(int64_t previous_ns) {
  return std::clamp(2 * previous_ns, 5 * kMillisecond, 500 * kMillisecond);
}
}  // namespace rs
