#include "worker/memory_share.h"

#include <gtest/gtest.h>

#include <numeric>
#include <optional>

#include "io/real/scratch_folder.h"
#include "io/real/shared_gauges.h"
#include "io/sim/random.h"

namespace rs {
namespace {
constexpr uint64_t kPool = 1024;

TEST(MemoryShare, LargeStatesDivideWhatTheSmallOnesLeave) {
  EXPECT_EQ(share_of_pool(kPool, {}), 1);
  EXPECT_EQ(share_of_pool(kPool, {128, 128}), 0.75);
  EXPECT_EQ(share_of_pool(kPool, {1000, 256, 900}), 1.0 / 32) << "the others have yet to spill";
  EXPECT_EQ(share_of_pool(kPool, {400, 256, 300}), 0.25);
}

// Each process fills its share whenever it works, and keeps that while it is idle.
TEST(MemoryShare, ProcessesStayWithinThePoolOnceAllHaveWorked) {
  io::SimRandom random(1, "shares");
  for (int round = 0; round < 200; ++round) {
    std::vector<uint64_t> held(random.between(2, 12));
    const auto total = [&held] { return std::accumulate(held.begin(), held.end(), uint64_t{0}); };
    const auto work = [&held](size_t process) {
      held[process] = 0;
      held[process] = static_cast<uint64_t>(share_of_pool(kPool, held) * kPool);
    };
    for (int step = 0; step < 30; ++step) {
      work(random.below(held.size()));
      ASSERT_LE(total(), 2 * kPool + held.size() * kPool / 32);
    }
    for (size_t step = 0; step < 20 * held.size(); ++step) work(step % held.size());
    ASSERT_LE(total(), kPool + held.size());
  }
}

TEST(MemoryShare, AProcessThatHasGoneHoldsNothing) {
  const io::ScratchFolder folder;
  std::optional<io::SharedGauges> first(folder / "memory");
  io::SharedGauges second(folder / "memory");
  first->set(5);
  second.set(7);
  EXPECT_EQ(second.others(), std::vector<uint64_t>{5});
  first.reset();
  EXPECT_TRUE(second.others().empty());
  first.emplace(folder / "memory");
  EXPECT_TRUE(second.others().empty());
  EXPECT_TRUE(io::SharedGauges(folder / "missing/memory").others().empty());
}
}  // namespace
}  // namespace rs
