// Passes a LiveUpdate between the three threads that use it: that of the job's control, that of its circuit, and this
// loop. The loop steps the fill, and frees what is no longer needed, which can take seconds.
#pragma once
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include "embedded/live_update.h"
#include "engine/circuit/circuit_reader.h"
#include "io/runner.h"

namespace rs {
class UpdateQueue final : public io::Loop, public CircuitReader {
 public:
  explicit UpdateQueue(io::Runner* runner) : runner_(*runner) {}  // The caller starts the loop there.

  io::Wake step() override;
  bool read_step(const IdleCircuit& circuit) override;

  // The functions are called until the next attach(). They are null while no job runs.
  void attach(std::function<void()> wake_circuit, std::function<void()> wake_control);
  LiveFill::Deps with_wakers(LiveFill::Deps deps);
  void run(std::shared_ptr<LiveUpdate> update);  // It gives up the previous one. The argument may be null.
  // Returns the update once the loop has left it. REQUIRES: the circuit's thread has ended, but its operators exist.
  std::shared_ptr<LiveUpdate> take();
  void dispose(std::shared_ptr<void> unused);
  void close();  // The loop is then done.

 private:
  void call(const std::function<void()>& waker);
  void feed(std::shared_ptr<LiveUpdate> update);

  io::Runner& runner_;
  std::shared_ptr<LiveUpdate> fed_;  // It belongs to the circuit's thread.
  std::mutex stepping_;              // It is taken before mutex_, which guards the members after it.
  std::mutex mutex_;
  std::shared_ptr<LiveUpdate> update_;
  std::vector<std::shared_ptr<void>> unused_;
  std::function<void()> wake_circuit_, wake_control_;
  bool is_closed_ = false;
};
}  // namespace rs
