#include "engine/task/commit_timer.h"

#include <algorithm>

#include "base/check.h"

namespace rs {
namespace {
constexpr size_t kMaxTimedEpochs = 64;  // If more are uncommitted at once, the later ones are not measured.
}  // namespace

void CommitTimer::begin(Epoch epoch, int64_t closed_wall_ns) {
  if (pending_.size() == kMaxTimedEpochs) return;
  if (closed_wall_ns <= 0) closed_wall_ns = clock_.wall_ns();  // An epoch without any open channel has no time.
  pending_.push_back({epoch, clock_.now_ns(), closed_wall_ns});
  counters_.pending_wall_ns.set(static_cast<uint64_t>(pending_.front().closed_wall_ns));
}

void CommitTimer::end(Epoch committed) {
  if (pending_.empty() || pending_.front().epoch > committed) return;
  const int64_t now_ns = clock_.now_ns(), wall_ns = clock_.wall_ns();
  for (; !pending_.empty() && pending_.front().epoch <= committed; pending_.pop_front()) {
    const Pending& epoch = pending_.front();
    RS_CHECK(now_ns >= epoch.begin_ns, "the monotonic clock never goes back");
    counters_.commit_ns.add(static_cast<uint64_t>(now_ns - epoch.begin_ns));
    // The pacer may run on a machine whose clock is ahead.
    counters_.age_ns.add(static_cast<uint64_t>(std::max<int64_t>(0, wall_ns - epoch.closed_wall_ns)));
    counters_.commits.add(1);
  }
  counters_.pending_wall_ns.set(pending_.empty() ? 0 : static_cast<uint64_t>(pending_.front().closed_wall_ns));
}
}  // namespace rs
