#include "engine/source/pacer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <set>

#include "base/check.h"
#include "base/time.h"

namespace rs {
namespace {
std::vector<InputFile> sized_files(std::initializer_list<uint64_t> sizes) {
  std::vector<InputFile> result;
  for (uint64_t size : sizes) {
    InputFile& file = result.emplace_back();
    file.path = "f" + std::to_string(result.size());
    file.at_start.size = size;
  }
  return result;
}

SourcePolicy small() {
  SourcePolicy policy;
  policy.split_bytes = 10;
  policy.first_epoch_bytes = 10;
  policy.epoch_bytes = 20;
  return policy;
}

// Deals the splits of files as a source task does.
class FilePacer : public Pacer {
 public:
  FilePacer(size_t sources, const SourcePolicy& policy, SplitDealer dealer) : Pacer(sources, policy), dealer_(dealer) {}
  std::optional<Split> deal(size_t source, int64_t now_ns) {
    const uint64_t bytes = room(source, now_ns, false);
    const std::optional<Split> next = bytes > 0 ? dealer_.next(bytes) : std::nullopt;
    if (!next) return std::nullopt;
    return Pacer::add(source, {Offer::Kind::kSplit, next->file, next->begin, next->end, {}, dealer_.done()}, now_ns);
  }
  Split add(uint32_t file, uint64_t begin, uint64_t end, int64_t now_ns) {
    return Pacer::add(0, {Offer::Kind::kSplit, file, begin, end}, now_ns);
  }
  SourceRecord close(int64_t wall_ns) {
    size_t left = 0;
    for (SplitDealer ahead = dealer_; ahead.next(small().split_bytes);) ++left;
    return Pacer::close(wall_ns, left);
  }
  void restore(const SourceRecord& record) {
    Pacer::restore(record);
    dealer_.seek_behind(record.shares.back().splits.back());
  }

 private:
  SplitDealer dealer_;
};

TEST(Pacer, DealsEveryByteOnceAndInOrder) {
  auto input = sized_files({25, 0, 7});
  FilePacer pacer(1, small(), SplitDealer(&input));
  std::vector<Split> dealt;
  while (!pacer.ended()) {
    while (auto split = pacer.deal(0, 0)) dealt.push_back(*split);
    if (pacer.due(0, false, true)) pacer.close(1);
  }
  std::vector<Split> want = {{0, 0, 0, 10}, {1, 0, 10, 20}, {2, 0, 20, 25}, {3, 2, 0, 7}};
  EXPECT_EQ(dealt, want);
}

TEST(Pacer, TheFirstEpochOfAStartIsSmall) {
  auto input = sized_files({1000});
  FilePacer pacer(2, small(), SplitDealer(&input));
  ASSERT_TRUE(pacer.deal(0, 0));
  EXPECT_FALSE(pacer.due(0, false, true)) << "10 of 20 bytes";
  ASSERT_TRUE(pacer.deal(1, 0));
  EXPECT_TRUE(pacer.due(0, false, true));
  EXPECT_FALSE(pacer.deal(0, 0)) << "close comes first";
  pacer.close(1);
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(pacer.deal(i % 2, 0)) << "40 bytes for two sources";
  EXPECT_FALSE(pacer.deal(0, 0));
}

TEST(Pacer, ASourceThatGetsNothingMoreIsFinal) {
  auto input = sized_files({35});
  FilePacer pacer(3, small(), SplitDealer(&input));
  for (size_t s = 0; s < 3; ++s) ASSERT_TRUE(pacer.deal(s, 0));
  SourceRecord first = pacer.close(1);
  EXPECT_FALSE(first.shares[0].final);
  EXPECT_TRUE(first.shares[1].final) << "one split is left, for the pacer";
  EXPECT_TRUE(first.shares[2].final);
  EXPECT_FALSE(pacer.deal(1, 0));
  ASSERT_TRUE(pacer.deal(0, 0));
  SourceRecord last = pacer.close(1);
  for (const SourceShare& share : last.shares) EXPECT_TRUE(share.final);
  EXPECT_TRUE(pacer.ended());
  EXPECT_GT(last.time_ns, first.time_ns) << "epoch times rise though the clock stands";
}

TEST(Pacer, GoesOnBehindWhatIsRecorded) {
  auto input = sized_files({100});
  FilePacer before(2, small(), SplitDealer(&input));
  before.deal(0, 0);
  before.deal(1, 0);
  SourceRecord record = before.close(5);
  before.deal(0, 0);  // of epoch 2, not recorded: void
  FilePacer after(2, small(), SplitDealer(&input));
  after.restore(record);
  EXPECT_EQ(after.open(), Epoch(2));
  auto split = after.deal(1, 0);
  ASSERT_TRUE(split);
  EXPECT_EQ(*split, (Split{2, 0, 20, 30}));
}

TEST(Pacer, AnEmptyInputHasOneFinalEpoch) {
  auto input = sized_files({});
  FilePacer pacer(2, small(), SplitDealer(&input));
  EXPECT_FALSE(pacer.deal(0, 0));
  pacer.end_input();
  ASSERT_TRUE(pacer.due(0, false, true));
  SourceRecord record = pacer.close(1);
  EXPECT_EQ(record.epoch, Epoch(1));
  EXPECT_TRUE(record.shares[0].final && record.shares[1].final);
  EXPECT_FALSE(pacer.due(0, false, true)) << "only one";
}

TEST(Pacer, LiveEpochsCloseByAge) {
  auto input = sized_files({});
  FilePacer pacer(1, small(), SplitDealer(&input));
  EXPECT_FALSE(pacer.due(1'000'000'000, true, true)) << "an idle job mints none";
  pacer.add(0, 0, 3, 0);
  EXPECT_FALSE(pacer.due(999'999, true, true));
  EXPECT_TRUE(pacer.due(1'000'000, true, true));
  EXPECT_FALSE(pacer.due(1'000'000, true, false)) << "the previous commit is on its way";
  EXPECT_TRUE(pacer.due(20'000'000, true, false)) << "but not for ever";
}
TEST(Pacer, WhenAnEpochIsDue) {
  struct Row {
    uint64_t bytes;
    int64_t age_ns;
    bool live, settled, due;
    const char* why;
  };
  const Row rows[] = {
      {19, 0, false, true, false, "behind: not enough"},
      {20, 0, false, true, true, "behind: epoch_bytes for each of two sources"},
      {1, 249'999'999, false, true, false, "behind: a quarter of a second"},
      {1, 250'000'000, false, true, true, ""},
      {1, 999'999, true, true, false, "live: 1 ms old"},
      {1, 1'000'000, true, true, true, ""},
      {1, 1'000'000, true, false, false, "live: and the commit before is durable"},
      {1, 19'999'999, true, false, false, ""},
      {1, 20'000'000, true, false, true, "live: at the latest after 20 ms"},
      {15, 0, true, false, false, "live: fewer than live_epoch_bytes for each source"},
      {16, 0, true, false, true, ""},
  };
  const auto input = sized_files({});
  SourcePolicy policy = small();
  policy.first_epoch_bytes = policy.epoch_bytes = 10;
  policy.live_epoch_bytes = 8;
  for (const Row& row : rows) {
    FilePacer pacer(2, policy, SplitDealer(&input));
    EXPECT_FALSE(pacer.due(1'000'000'000, row.live, row.settled)) << "an idle job mints none (E1)";
    pacer.add(0, 0, row.bytes, 5);
    EXPECT_EQ(pacer.due(5 + row.age_ns, row.live, row.settled), row.due) << row.bytes << " bytes: " << row.why;
  }
}

TEST(Pacer, AnEpochIsDueWhenMuchIsMadeOfIt) {
  const auto input = sized_files({});
  SourcePolicy policy = small();
  policy.first_epoch_bytes = policy.epoch_bytes = 1000;
  policy.epoch_made_bytes = 5;
  FilePacer pacer(2, policy, SplitDealer(&input));
  for (int epoch = 0; epoch < 3; ++epoch) {
    pacer.add(0, 10 * epoch, 10 * epoch + 10, 0);
    pacer.made(4);
    EXPECT_FALSE(pacer.due(0, false, true));
    pacer.made(1);
    EXPECT_TRUE(pacer.due(0, false, true));
    pacer.close(1);
  }
}

TEST(Pacer, TheTimeOfEpochsRisesThoughTheClockDoesNot) {
  const auto input = sized_files({});
  FilePacer pacer(1, small(), SplitDealer(&input));
  std::vector<int64_t> times;
  for (const int64_t wall : {100, 100, 50, 0, 200}) {
    pacer.add(0, 0, 1, 0);
    times.push_back(pacer.close(wall).time_ns);
  }
  EXPECT_EQ(times, (std::vector<int64_t>{100, 101, 102, 103, 200}));
  FilePacer next(1, small(), SplitDealer(&input));
  next.restore({.epoch = Epoch(5), .time_ns = 200, .shares = {{{{4, 0, 0, 1}}, false}}});
  next.add(0, 1, 2, 0);
  EXPECT_EQ(next.close(10).time_ns, 201) << "nor across a restart (E16)";
}

TEST(PacerDeath, ADefectOfItsOwnerEndsTheProcess) {
  const auto input = sized_files({5});
  FilePacer pacer(1, small(), SplitDealer(&input));
  EXPECT_DEATH(pacer.deal(1, 0), "splits go to sources");
  EXPECT_DEATH(pacer.add(0, 3, 3, 0), "a split has bytes");
  EXPECT_DEATH(pacer.forget(Epoch(1)), "the open epoch is not recorded yet");
  pacer.deal(0, 0);
  pacer.close(1);
  ASSERT_TRUE(pacer.ended());
  EXPECT_DEATH(pacer.close(2), "none behind the final one");
}

// One line arrives every millisecond for a minute. Tasks take turns with the epochs, and each needs `start_ns` for an
// epoch and `line_ns` for a line. Returns the longest latency in the second half of that minute.
int64_t longest_latency_ns(uint32_t tasks, int64_t start_ns, int64_t line_ns, uint32_t ahead) {
  constexpr size_t kWindow = 64;
  Pacer pacer(1, {.live_min_ns = 20 * kMillisecond, .live_max_ns = 50 * kMillisecond}, ahead);
  std::vector<int64_t> free_ns(tasks);
  std::deque<std::pair<Epoch, int64_t>> running;  // With the time at which each is done.
  uint64_t arrived = 0, taken = 0, closed = 0;
  int64_t longest_ns = 0;
  for (int64_t now_ns = kMillisecond; now_ns < 60 * kSecond; now_ns += kMillisecond) {
    ++arrived;
    for (; !running.empty() && running.front().second <= now_ns; running.pop_front())
      pacer.acknowledged(running.front().first);
    if (running.size() == kWindow) continue;
    pacer.add(0, {Offer::Kind::kSplit, 0, std::exchange(taken, arrived), arrived}, now_ns);
    if (!pacer.due(now_ns, true, true)) continue;
    const Epoch epoch = pacer.close(now_ns).epoch;
    RS_CHECK(taken > closed, "an epoch has lines");
    int64_t& done_ns = free_ns[epoch.value % tasks];
    done_ns = std::max(done_ns, now_ns) + start_ns + static_cast<int64_t>(taken - closed) * line_ns;
    running.emplace_back(epoch, done_ns);
    if (now_ns > 30 * kSecond) longest_ns = std::max(longest_ns, done_ns - static_cast<int64_t>(closed) * kMillisecond);
    closed = taken;
  }
  return longest_ns;
}

TEST(PacerStretching, BatchesGrowUntilASlowStartingProgramKeepsUp) {
  EXPECT_GT(longest_latency_ns(1, kSecond, 0, 0), 30 * kSecond) << "without it, short epochs fill the window";
  EXPECT_LT(longest_latency_ns(1, kSecond, 0, 2), 4 * kSecond);
  EXPECT_LT(longest_latency_ns(3, kSecond, 0, 6), 4 * kSecond);
}

TEST(PacerStretching, SeveralBusyTasksStillShareTheWork) {
  EXPECT_LT(longest_latency_ns(3, 200 * kMillisecond, 2 * kMillisecond, 6), 3 * kSecond);
}

TEST(PacerStretching, AFastProgramHasTheSameLatency) {
  for (const uint32_t tasks : {1U, 3U})
    EXPECT_EQ(longest_latency_ns(tasks, 15 * kMillisecond, 0, 2 * tasks),
              longest_latency_ns(tasks, 15 * kMillisecond, 0, 0));
}

TEST(PacerPauses, ABurstIsNotDelayedButATrickleIs) {
  Pacer pacer(1, {.live_min_ns = 0});
  int64_t now_ns = 100 * kSecond;
  std::vector<int64_t> waits_ms;
  for (uint64_t epoch = 0; epoch < 11; ++epoch) {
    pacer.add(0, {Offer::Kind::kSplit, 0, epoch, epoch + 1}, now_ns);
    const int64_t due_ns = std::max(now_ns, pacer.due_at(true));
    EXPECT_EQ(pacer.due(now_ns, true, true), due_ns == now_ns);
    waits_ms.push_back((due_ns - now_ns) / kMillisecond);
    now_ns = due_ns;
    pacer.close(now_ns);
    pacer.pause(50 * kMillisecond, now_ns);
  }
  EXPECT_EQ(waits_ms, (std::vector<int64_t>{0, 0, 0, 0, 0, 0, 0, 0, 0, 50, 50}));
  pacer.add(0, {Offer::Kind::kSplit, 0, 11, 2u << 20}, now_ns);
  EXPECT_TRUE(pacer.due(now_ns, true, true)) << "a full epoch does not wait";
}
}  // namespace
}  // namespace rs
