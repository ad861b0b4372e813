// Runs calls that may block, such as those of client libraries, on behalf of a loop that must not. The real queue is a
// thread (real/call_threads.h). The simulated one runs each call at a later virtual time (sim/call_threads.h).
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace rs::io {
// A queue belongs to the loop that opened it. Its destructor does not wait: calls that have not started are dropped,
// and one that has started runs to its end.
class CallQueue {
 public:
  virtual ~CallQueue() = default;
  // Calls run one at a time, in order. This one starts `pause_ns` after its turn has come.
  virtual void post(std::function<void()> call, int64_t pause_ns) = 0;
  virtual uint64_t completed() = 0;  // So many calls have returned, and the loop may read what they wrote.
};

class CallThreads {
 public:
  virtual ~CallThreads() = default;
  // `woken` is called from any thread after each call, but never after the queue is destroyed. `client` is released
  // after the last call, on the thread of the calls, so its destructor may block too. Any thread may open a queue.
  virtual std::unique_ptr<CallQueue> open(const std::string& name, std::shared_ptr<void> client,
                                          std::function<void()> woken) = 0;
};
}  // namespace rs::io
