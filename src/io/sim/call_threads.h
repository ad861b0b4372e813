// Call queues in virtual time. A call takes effect in one instant, a random while after it has started, and its caller
// learns of that later still. A call that has started takes effect even if its process has died meanwhile, like a
// request that is already on the network. So a protocol makes one request in each call if faults matter between them.
#pragma once
#include <cstdint>
#include <memory>

#include "io/call_queue.h"
#include "io/sim/world.h"

namespace rs::io {
struct SimCallDelays {
  int64_t usual_ns = 500'000;  // The longest usual delay, before a call takes effect and again before it returns.
  double slow_chance = 0;
  int64_t slow_ns = 3'000'000'000;
};

// The world must outlive the queues. A client is destroyed when its last call has returned, or with the world.
std::unique_ptr<CallThreads> sim_call_threads(SimWorld* world, ProcessId process, const SimCallDelays& delays = {});
}  // namespace rs::io
