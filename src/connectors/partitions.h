// What the sources share to serve a job in event time (T1).
#pragma once
#include <algorithm>
#include <cstddef>

#include "engine/graph.h"

namespace rs {
// The clock of one input of a job, or null if time does not advance in that input.
inline const ClockSpec* clock_of_input(const Graph& graph, size_t input = 0) {
  if (graph.sources.empty()) return nullptr;
  const ClockSpec* later = nullptr;
  for (const OutputSpec& output : graph.tasks[graph.sources[0].value].outputs) {
    if (output.clock && output.input == input) return &*output.clock;
    if (output.later_clock && output.input == input) later = &*output.later_clock;
  }
  return later;
}

// Decides which positions list all partitions, and which only those that changed. The complete ones take no more room,
// in sum, than the others. The first one is complete.
class PositionCycle {
 public:
  bool next_is_complete(size_t changed, size_t all) {
    changed = std::max<size_t>(changed, 1);  // The log of an idle job is trimmed too.
    const bool complete = changed >= changes_until_complete_;
    changes_until_complete_ = complete ? all : changes_until_complete_ - changed;
    return complete;
  }
  void require_complete() { changes_until_complete_ = 0; }

 private:
  size_t changes_until_complete_ = 0;
};
}  // namespace rs
