#include "engine/time/clocks.h"

#include <gtest/gtest.h>

#include <random>

#include "base/time.h"
#include "engine/time/reader_skew.h"
#include "engine/time/source_time.h"

namespace rs {
namespace {
// All times of this test are seconds. The delay is 5 and the idle time 60.
class ClocksTest : public testing::Test {
 protected:
  static constexpr int64_t kMicros = 1'000'000, kToday = 1'000'000;

  static TaskSpec task(uint32_t inputs, int64_t idle = 60) {
    TaskSpec spec;
    spec.joined_chains.resize(inputs - 1);
    for (uint32_t i = 0; i < inputs; ++i)
      spec.outputs.push_back({.clock = ClockSpec{5 * kMicros, idle * kMicros}, .input = i});
    return spec;
  }
  void add(uint32_t input, std::string_view name) {
    partitions_.push_back({.id = partitions_.size(), .input = input, .state = PartitionState::kCaughtUp, .name = name});
  }
  void read(size_t partition, std::initializer_list<int64_t> times) {
    PartitionClock* clock = clocks_.open(partitions_[partition].input, partition);
    for (const int64_t time : times) {
      clock->reached = std::max(clock->reached, std::min(clock->previous, time * kMicros));
      clock->previous = time * kMicros;
      ++clock->rows;
    }
  }
  int64_t at(int64_t now, size_t input = 0) {
    clocks_.advance(partitions_, now * kSecond, (kToday + now) * kSecond);
    return clocks_.watermark(input) == kNoWatermark ? -1 : clocks_.watermark(input) / kMicros;
  }

  Clocks clocks_{task(1)};
  std::vector<PartitionInfo> partitions_;
};

TEST_F(ClocksTest, TheLowestPartitionHoldsTimeBackUntilItIsIdleOrFinished) {
  for (const char* name : {"busy", "quiet", "unopened"}) add(0, name);
  partitions_[2].state = PartitionState::kBehind;
  read(0, {200, 200});
  read(1, {100, 100});
  EXPECT_EQ(at(0), -1);
  EXPECT_EQ(clocks_.report().partition, "unopened");
  clocks_.finish(0, 2);
  read(0, {300, 300});
  EXPECT_EQ(at(59), 95);
  EXPECT_EQ(clocks_.report().partition, "quiet");
  EXPECT_EQ(clocks_.report().reason, HoldReason::kWaiting);
  EXPECT_EQ(at(60), 295);
  EXPECT_EQ(clocks_.open(0, 1)->watermark(), 295 * kMicros) << "the idle partition has been raised";
  EXPECT_EQ(clocks_.open(0, 77)->watermark(), 295 * kMicros) << "a new one starts there";
}

TEST_F(ClocksTest, WhenAllAreIdleTimePassesFromTheLastRow) {
  add(0, "log");
  read(0, {100, 100, 400});
  EXPECT_EQ(at(0), 95);
  EXPECT_EQ(at(59), 95);
  EXPECT_EQ(at(60), 455);
  EXPECT_EQ(at(70), 465);
  EXPECT_EQ(clocks_.report().reason, HoldReason::kIdle);
  read(0, {1});
  EXPECT_EQ(at(80), 465);
  EXPECT_EQ(at(140), 525);
}

TEST_F(ClocksTest, ALastRowFromAWrongClockMovesAnIdlePartitionByAnHourAtMost) {
  add(0, "log");
  read(0, {100, 100, kToday});
  at(0);
  EXPECT_EQ(at(60), 95 + 3600 + 60);
}

TEST_F(ClocksTest, ASingleRowIsEnoughButNeverCountsBeyondThePresent) {
  add(0, "log");
  read(0, {kToday + 1000});
  EXPECT_EQ(at(0), -1);
  EXPECT_EQ(at(60), kToday + 55);
}

TEST_F(ClocksTest, TimeStandsStillWithoutNewsFromAShipperOrWithIdleOff) {
  add(0, "log");
  read(0, {100, 100});
  at(0);
  partitions_[0].caught_up_ns = 70 * kSecond;
  EXPECT_EQ(at(500), 165);
  partitions_[0].state = PartitionState::kDisconnected;
  EXPECT_EQ(at(900), 165);
  EXPECT_EQ(clocks_.report().reason, HoldReason::kDisconnected);

  clocks_ = Clocks(task(1, 0));
  partitions_[0] = {.state = PartitionState::kCaughtUp};
  read(0, {100, 100});
  at(0);
  EXPECT_EQ(at(9000), 95);
}

TEST_F(ClocksTest, AnIdleInputFollowsTheOtherInputOfAJoin) {
  clocks_ = Clocks(task(2));
  add(0, "clicks");
  read(0, {100, 100});
  EXPECT_EQ(at(0, 1), -1);
  read(0, {130, 130});
  EXPECT_EQ(at(60, 1), 125);
  EXPECT_EQ(at(130, 1), 195);
}

TEST_F(ClocksTest, RecordsStaySmallWithManyPartitionsAndRestoreAllOfThem) {
  constexpr size_t kPartitions = 10'000, kEpochs = 250;
  for (size_t i = 0; i < kPartitions; ++i) {
    add(0, "file");
    read(i, {100, 100});
  }
  Clocks restored(task(1));
  ASSERT_TRUE(restored.apply(clocks_.encode_changes()).ok());
  size_t bytes = 0;
  for (size_t epoch = 0; epoch < kEpochs; ++epoch) {
    read(epoch * 7, {200, 300});
    const std::string changes = clocks_.encode_changes();
    bytes += changes.size();
    ASSERT_TRUE(restored.apply(changes).ok());
  }
  EXPECT_LT(bytes / kEpochs, 1500u);
  EXPECT_EQ(restored.encode(), clocks_.encode());
}

TEST_F(ClocksTest, TheCountsOfAPartitionOutliveIt) {
  add(0, "log");
  read(0, {100, 100});
  clocks_.open(0, 0)->late_rows = 3;
  partitions_.clear();
  at(0);
  Clocks restored(task(1));
  ASSERT_TRUE(restored.apply(clocks_.encode_changes()).ok());
  EXPECT_EQ(restored.report().late_rows, 3u);
  EXPECT_EQ(restored.open(0, 0)->rows, 0u);
}

TEST_F(ClocksTest, DamagedRecordsAreRefusedOrHarmless) {
  add(0, "log");
  read(0, {100, 100});
  const std::string clocks = clocks_.encode();
  for (size_t size = 0; size < clocks.size(); ++size) EXPECT_FALSE(Clocks(task(1)).apply(clocks.substr(0, size)).ok());
  EXPECT_TRUE(Clocks(task(2)).apply(clocks).ok()) << "an update may add an input";
  EXPECT_FALSE(Clocks(task(1)).apply(Clocks(task(2)).encode()).ok());
  const std::string record = encode_source_clocks({2, {5, kEndOfTime}, {1'700'000'000}, clocks});
  EXPECT_EQ(encode_source_clocks(decode_source_clocks(record).value()), record);
  std::mt19937 random(1);
  size_t refused = 0;
  for (int i = 0; i < 2000; ++i) {
    std::string damaged = record;
    damaged[random() % damaged.size()] = static_cast<char>(random());
    const StatusOr<SourceClocks> decoded = decode_source_clocks(damaged);
    refused += decoded.ok() && Clocks(task(1)).apply(decoded->clocks).ok() ? 0 : 1;
  }
  EXPECT_GT(refused, 0u);
}

TEST(ReaderSkew, AReaderWaitsForTheSlowestOneThatHasInput) {
  ReaderSkew skew(2);
  skew.report(0, {0, 5, 5});
  for (size_t split = 1; split <= ReaderSkew::kMostSplitsAhead; ++split) {
    EXPECT_TRUE(skew.may_read(1));
    const auto watermark = static_cast<int64_t>(10 * split);
    skew.report(1, {1, watermark, watermark});
  }
  EXPECT_FALSE(skew.may_read(1));
  EXPECT_TRUE(skew.may_read(0));
  skew.set_starved(0, true);
  EXPECT_TRUE(skew.may_read(1));
  EXPECT_EQ(skew.watermark_of(0), 5);
}

TEST(InputStatus, AWriterThatHasPausedDoesNotHoldTheCeilingOfAnActiveOne) {
  InputStatus status{
      .partitions = {{1, PartitionState::kCaughtUp, 0, 10}, {2, PartitionState::kCaughtUp, 0, 90, true}}};
  EXPECT_EQ(status.lowest_ceiling(), 90);
  status.partitions[0].state = PartitionState::kBehind;
  EXPECT_EQ(status.lowest_ceiling(), 10);
}
}  // namespace
}  // namespace rs
