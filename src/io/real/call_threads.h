// Call queues that have one thread each.
#pragma once
#include <memory>

#include "io/call_queue.h"

namespace rs::io {
// The result must outlive its queues. Its destructor gives their threads a moment to end. A thread that is still
// blocked then is left behind, and the process exits without running the exit handlers of libraries.
std::unique_ptr<CallThreads> real_call_threads();

// For a call that waits in slices: true if its queue has been destroyed, so that nobody wants its result.
bool is_call_abandoned();
}  // namespace rs::io
