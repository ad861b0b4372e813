#include "serve/inline_runner.h"

#include "io/real/signals.h"

namespace rs::serve {
// A loop may pass work to another one without asking for a further step. So only many quiet rounds mean that all wait.
bool InlineRunner::run_until(int64_t until_ns) {
  constexpr int kMostQuietRounds = 100;
  for (int quiet_rounds = 0; !loops_.empty() && clock_.now_ns() < until_ns; ++quiet_rounds) {
    if (quiet_rounds >= kMostQuietRounds) io::nap_ns(kMillisecond / 10);
    for (size_t i = 0; i < loops_.size(); ++i) {  // NOLINT(modernize-loop-convert): a step may start further loops.
      const io::Wake::Kind next = loops_[i]->step().kind;
      if (next == io::Wake::Kind::kDone) loops_[i] = nullptr;
      if (next == io::Wake::Kind::kDone || next == io::Wake::Kind::kAgain) quiet_rounds = 0;
    }
    std::erase(loops_, nullptr);
  }
  return loops_.empty();
}
}  // namespace rs::serve
