#include "engine/task/commit_timer.h"

#include <gtest/gtest.h>

#include "io/sim/clock.h"

namespace rs {
namespace {
TEST(CommitTimerTest, MeasuresEachEpochFromItsInputAndFromItsClosing) {
  io::SimClock clock;
  CommitCounters counters;
  CommitTimer timer(&clock, &counters);
  timer.begin(Epoch(1), clock.wall_ns() - 100);
  clock.spend(10);
  const int64_t ahead_ns = clock.wall_ns() + 1000;  // The pacer's clock is ahead.
  timer.begin(Epoch(2), ahead_ns);
  clock.spend(5);
  timer.end(Epoch(1));
  EXPECT_EQ(std::tuple(counters.commits.get(), counters.commit_ns.get(), counters.age_ns.get()),
            std::tuple(1u, 15u, 115u));
  EXPECT_EQ(counters.pending_wall_ns.get(), static_cast<uint64_t>(ahead_ns));
  timer.end(Epoch(7));
  EXPECT_EQ(std::tuple(counters.commits.get(), counters.commit_ns.get(), counters.age_ns.get()),
            std::tuple(2u, 20u, 115u));
  EXPECT_EQ(counters.pending_wall_ns.get(), 0u);
}
}  // namespace
}  // namespace rs
