// Divides a node's memory for states among its task processes (docs/internals/design/memory.md#the-budget).
#pragma once
#include <cstdint>
#include <vector>

#include "engine/spill/scratch.h"

namespace rs {
// Returns the fraction of `pool` that one process may fill while the others hold `others`. Large states get equal
// parts of what the small ones leave. An idle task spills nothing, so the result also shrinks as the total nears twice
// the pool.
double share_of_pool(uint64_t pool, std::vector<uint64_t> others);

// Occupies the part of a task's budget that the node's other processes need.
class CededMemory final : private Scratch::Holder {
 public:
  explicit CededMemory(Scratch* scratch) : Holder(scratch) {}
  void keep_only(double share);
  uint64_t bytes() const { return bytes_; }
  uint64_t state_bytes() const { return scratch()->held_bytes() - bytes_; }
  // The tasks of a process divide its `share` as the processes divide the pool. `states` has the state_bytes() of each,
  // and `own` is the place of this one.
  double share_among(double share, std::vector<uint64_t> states, size_t own) const;

 private:
  Status spill() override { return Ok(); }
  uint64_t bytes_ = 0;
};
}  // namespace rs
