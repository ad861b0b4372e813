// Measures how long a task takes to commit its epochs, and how old they are by then. It belongs to the task's thread.
#pragma once
#include <cstdint>
#include <deque>

#include "base/ids.h"
#include "engine/metrics.h"
#include "io/clock.h"

namespace rs {
class CommitTimer {
 public:
  CommitTimer(io::Clock* clock, CommitCounters* counters) : clock_(*clock), counters_(*counters) {}  // Borrowed.

  // The task has all input of `epoch`, which the pacer closed at the wall time `closed_wall_ns`.
  void begin(Epoch epoch, int64_t closed_wall_ns);
  void end(Epoch committed);  // All epochs up to this one are durable.

 private:
  struct Pending {
    Epoch epoch;
    int64_t begin_ns = 0, closed_wall_ns = 0;
  };
  io::Clock& clock_;
  CommitCounters& counters_;
  std::deque<Pending> pending_;
};
}  // namespace rs
