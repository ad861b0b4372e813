// Runs all loops of a small job on the calling thread, which spares a short query the start of threads.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/time.h"
#include "io/clock.h"
#include "io/runner.h"

namespace rs::serve {
// It belongs to one thread at a time. It ignores wake(), and steps every loop in each round instead.
class InlineRunner final : public io::Runner {
 public:
  explicit InlineRunner(io::Clock* clock) : clock_(*clock) {}
  void start(io::Loop* loop, const std::string&) override { loops_.push_back(loop); }
  void wake(io::Loop*) override {}
  void join() override { run_until(kNever); }
  bool run_until(int64_t until_ns);  // Returns true if all loops are done.

 private:
  io::Clock& clock_;
  std::vector<io::Loop*> loops_;
};
}  // namespace rs::serve
