// Watermarks between source and sink (T4, T7), and epochs that do not fit in memory.
#include <gtest/gtest.h>

#include <map>

#include "absl/strings/str_cat.h"
#include "base/broken.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/hash.h"
#include "engine/task/chunk_router.h"
#include "engine/task/stateful_operator.h"
#include "engine/task/task_rig.h"
#include "format/partition_clock.h"

namespace rs {
namespace {
// Counts the rows of windows. The key of an entry is the end of its window, followed by any padding.
class TestWindows final : public StatefulOperator, AggregateState {
 public:
  TestWindows(Chain* chain, std::vector<ClosedEpoch>* seen) : chain_(*chain), seen_(*seen) {}
  void chunk(size_t, Chunk chunk) override { open_.push_back(std::move(chunk)); }
  void discard() override { open_.clear(); }
  void seal() override { closing_ = std::exchange(open_, {}); }
  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake*) override {
    seen_.push_back(closed);
    for (const Chunk& chunk : closing_) RS_RETURN_IF_ERROR(fold(*chunk.payload));
    for (const auto& [key, rows] : counts_) {
      if (std::stoll(key) > closed.progress.lowest()) continue;
      const std::string line = absl::StrCat(key, ":", rows, "\n");
      const rs::Run all{0, static_cast<uint32_t>(line.size())};
      RS_RETURN_IF_ERROR(chain_.process({line, {&all, 1}}));
    }
    RS_RETURN_IF_ERROR(restore_progress(closed.progress));
    return true;
  }
  const std::vector<Chunk>& changes() const override { return closing_; }
  AggregateState* state() override { return this; }

 private:
  Status fold(std::string_view payload) override {
    for (ByteReader in(payload); !in.done();) {
      const std::string key(in.string());
      counts_[key] += in.varint();
    }
    return Ok();
  }
  Status restore_progress(const TimeProgress& progress) override {
    std::erase_if(counts_, [&](const auto& entry) { return std::stoll(entry.first) <= progress.lowest(); });
    return Ok();
  }
  // One key in each step.
  StatusOr<bool> snapshot_step(const Groups& sink) override {
    const auto next = counts_.upper_bound(written_);
    written_ = next == counts_.end() ? "" : next->first;
    if (next == counts_.end()) return true;
    std::string entry;
    put_string(&entry, next->first);
    put_varint(&entry, next->second);
    sink(key_group(hash64(next->first)), entry);
    return false;
  }
  void finals(const Lines&) override {}
  void track_changes(bool) override {}
  void take_changed(const Lines&) override {}
  void snapshot(const Groups&) const override {}
  size_t keys() const override { return counts_.size(); }
  size_t bytes() const override { return 0; }

  Chain& chain_;
  std::vector<ClosedEpoch>& seen_;
  std::map<std::string, uint64_t> counts_;
  std::string written_;
  std::vector<Chunk> open_, closing_;
};

struct TestWindowsSpec final : OperatorSpec {
  explicit TestWindowsSpec(std::vector<ClosedEpoch>* epochs) : seen(epochs) {}
  OperatorTraits traits() const override { return {.stateful = true}; }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    return std::make_unique<TestWindows>(context.chain, seen);
  }
  std::vector<ClosedEpoch>* seen;
};

// Advances the task's clock to the number with which a line begins.
struct ClockSetter final : Operator {
  Status process(const Batch& in, Emitter& out) override {
    out.clock()->reached = std::max<int64_t>(out.clock()->reached, std::stoll(std::string(in.text)));
    ++out.clock()->rows;
    return out.emit(in);
  }
};

// Channels 0 and 1 lead to task 2, and channel 2 away from it.
class WatermarkTest : public TaskRig {
 protected:
  WatermarkTest() {
    graph_.has_watermarks = true;
    graph_.channels = {{TaskId(0), TaskId(2)}, {TaskId(1), TaskId(2)}, {TaskId(2), TaskId(3)}};
    graph_.tasks = {{.name = "a"},
                    {.name = "b"},
                    {.name = "window",
                     .kind = TaskKind::kDurable,
                     .fold = std::make_shared<TestWindowsSpec>(&seen_),
                     .emit_changes = true,
                     .in = {ChannelId(0), ChannelId(1)},
                     .outputs = {{.channels = {ChannelId(2)}}}},
                    {.name = "c"}};
  }
  TaskSpec& task() { return graph_.tasks[2]; }
  void make_transparent() {
    task().kind = TaskKind::kTransparent;
    task().fold = nullptr;
  }
  void live(uint64_t receiver_has) {
    start(TaskId(2));
    sync();
    dial(2, receiver_has);
    welcome(0);
    welcome(1);
  }
  static Chunk row(uint64_t epoch, const std::string& key, uint64_t split = 0) {
    std::string entry;
    put_string(&entry, key);
    put_varint(&entry, 1);
    return make_chunk(Epoch(epoch), {TaskId(0), split, 0}, PayloadKind::kEntries, entry, 1);
  }
  void close(uint64_t number, const std::vector<int>& windows, int64_t first, int64_t second, bool final = false) {
    std::vector<Chunk> chunks;
    for (const int end : windows) chunks.push_back(row(number, absl::StrCat(end)));
    epoch(0, number, chunks, final, false, first);
    epoch(1, number, {}, final, false, second);
    sync();
  }
  int64_t announced() const { return sent<End>(2).back().watermark; }
  // Window 10 is emitted before the restart, and window 20 after it.
  std::string emitted_after_restart() {
    live(0);
    close(1, {10, 20, 20}, 10, 10);
    EXPECT_EQ(text_sent(2), "10:1\n");
    live(1);
    close(2, {}, 20, 20);
    return text_sent(2);
  }

  std::vector<ClosedEpoch> seen_;
};

TEST_F(WatermarkTest, TheLowestChannelClosesWindowsAndAFinalOneHoldsNothingBack) {
  live(0);
  close(1, {10, 20}, 30, kNoWatermark);
  close(2, {}, 30, 15);
  EXPECT_EQ(text_sent(2), "10:1\n");
  EXPECT_EQ(announced(), 15);
  epoch(0, 3, {}, false, false, 30);
  epoch(1, 3, {}, true, false, 15);
  sync();
  EXPECT_EQ(text_sent(2), "10:1\n20:1\n");
  EXPECT_EQ(announced(), 30);
}

TEST_F(WatermarkTest, TheHighestChannelWouldCloseWindowsEarly) {
  const ScopedVariant variant(Variant::kHighestWatermark);
  live(0);
  close(1, {10, 20}, 30, 15);
  EXPECT_EQ(text_sent(2), "10:1\n20:1\n");
}

TEST_F(WatermarkTest, EachInputOfAJoinHasItsOwnProgressWhichNeverGoesBack) {
  task().right_from = 1;
  live(0);
  time_ns_ = 9000;
  close(1, {}, 30, 15);
  EXPECT_EQ(seen_.back().progress, (TimeProgress{30, 15, 9}));
  live(1);
  time_ns_ = 5000;
  close(2, {}, kNoWatermark, 16);
  EXPECT_EQ(seen_.back().progress, (TimeProgress{30, 16, 9}));
}

TEST_F(WatermarkTest, ItIsHeldBackAndSentAgainFromTheLog) {
  task().outputs[0].hold_back_micros = 7;
  live(0);
  close(1, {}, 30, 30);
  EXPECT_EQ(announced(), 23);
  live(0);
  EXPECT_EQ(announced(), 23);
  const ScopedVariant variant(Variant::kWatermarkNotHeldBack);
  close(2, {}, 40, 40);
  EXPECT_EQ(announced(), 40);
}

TEST_F(WatermarkTest, AnOutputThatEndsWithTheJobPromisesNothingBefore) {
  task().outputs[0].ends_with_job = true;
  live(0);
  close(1, {}, kEndOfTime, kEndOfTime);
  EXPECT_EQ(announced(), kNoWatermark);
  close(2, {}, kEndOfTime, kEndOfTime, true);
  EXPECT_EQ(announced(), kEndOfTime);
}

TEST_F(WatermarkTest, ATransparentTaskPassesOnTheLowestUnlessTheJobHasNone) {
  make_transparent();
  live(0);
  close(1, {}, 30, 15);
  EXPECT_EQ(announced(), 15);
  graph_.has_watermarks = false;
  close(2, {}, kNoWatermark, kNoWatermark, true);
  EXPECT_EQ(announced(), kNoWatermark);
}

TEST_F(WatermarkTest, AReplayMustRepeatTheWatermark) {
  live(0);
  close(1, {}, 30, 15);
  live(1);
  epoch(0, 1, {}, false, true, 30);
  EXPECT_TRUE(failure_.ok());
  epoch(1, 1, {}, false, true, 16);
  EXPECT_EQ(error_id(failure_), ErrorId::kNondeterminism);
}

TEST_F(WatermarkTest, RecoveryDropsWhatWasEmitted) { EXPECT_EQ(emitted_after_restart(), "20:2\n"); }

TEST_F(WatermarkTest, RecoveryFromASnapshotDropsWhatWasEmitted) {
  wants_snapshot_ = true;
  EXPECT_EQ(emitted_after_restart(), "20:2\n");
}

TEST_F(WatermarkTest, WithoutItsProgressAWindowIsEmittedTwice) {
  const ScopedVariant variant(Variant::kProgressNotRestored);
  EXPECT_EQ(emitted_after_restart(), "10:1\n20:2\n");
}

TEST_F(WatermarkTest, FinalWindowsAreMadeAgainFromTheState) {
  task().emit_changes = false;
  live(0);
  close(1, {10, 20}, 10, 10);
  close(2, {20}, 10, 10, true);
  live(1);
  EXPECT_EQ(text_sent(2), "20:2\n");
  EXPECT_EQ(announced(), kEndOfTime);
}

TEST_F(WatermarkTest, ProgressAndClockMoveWithTheState) {
  task().chain = {custom_operator([] { return std::make_unique<ClockSetter>(); })};
  task().outputs[0].clock = ClockSpec{.delay_micros = 2};
  live(0);
  close(1, {10, 20}, 15, 15);
  EXPECT_EQ(announced(), 8);
  leave_log(TaskId(10));
  former_ = {.last = Epoch(1), .logs = {TaskId(10)}};
  live(1);
  live(1);  // This life starts from the first snapshot of the new layout.
  close(2, {}, kNoWatermark, kNoWatermark);
  EXPECT_EQ(seen_.back().progress.left, 15);
  EXPECT_EQ(announced(), 8);
  close(3, {}, 20, 20);
  EXPECT_EQ(text_sent(2), "20:1\n");
  EXPECT_EQ(announced(), 18);
}

TEST_F(WatermarkTest, AnIdleClockAdvancesWithTheTimeOfEpochs) {
  task().chain = {custom_operator([] { return std::make_unique<ClockSetter>(); })};
  task().outputs[0].clock = ClockSpec{.idle_micros = 100};
  live(0);
  time_ns_ = 5'000'000;
  close(1, {10}, 10, 10);
  time_ns_ += 50'000;
  close(2, {}, 10, 10);
  EXPECT_EQ(announced(), 10);
  time_ns_ += 100'000;
  close(3, {}, 10, 10);
  EXPECT_EQ(announced(), 160);
}

// Its epochs have 12 rows of 200 kB, and it may keep 500 kB in memory.
class LargeEpochTest : public WatermarkTest {
 protected:
  LargeEpochTest() { buffer_bytes_ = 500'000; }
  void send_rows(uint64_t number, int64_t watermark) {
    std::vector<Chunk> chunks;
    for (uint64_t i = 0; i < 12; ++i) chunks.push_back(row(number, key(i), 12 - i));
    epoch(0, number, chunks, false, false, watermark);
    epoch(1, number, {}, false, false, watermark);
  }
  static std::string key(uint64_t i) { return absl::StrCat(10 + i, std::string(200'000, '-')); }
  static std::string results(int rows) {
    std::string text;
    for (uint64_t i = 0; i < 12; ++i) absl::StrAppend(&text, key(i), ":", rows, "\n");
    return text;
  }
  void sync_all() {
    for (int i = 0; i < 12; ++i) sync();
  }
};

TEST_F(LargeEpochTest, ItComesInPartsAndTimeAdvancesWithTheLast) {
  live(0);
  send_rows(1, 99);
  EXPECT_EQ(records(), 1u) << "the task waits for its log";
  sync_all();
  EXPECT_TRUE(text_sent(2) == results(1));
  ASSERT_EQ(seen_.size(), 6u);
  EXPECT_TRUE(seen_[4].partial && seen_[4].progress.left == kNoWatermark);
  EXPECT_TRUE(!seen_[5].partial && seen_[5].progress.left == 99);
  EXPECT_GT(scratch_->spilled_bytes(), 0u);
  acknowledge(2, 1);
  EXPECT_EQ(scratch_->spilled_bytes(), 0u);
}

// The crash falls within the commit of an epoch, within a snapshot, or after them.
TEST_F(LargeEpochTest, ACrashAfterAnyRecordLosesAndRepeatsNothing) {
  wants_snapshot_ = true;
  for (int durable = 0; durable < 12; ++durable) {
    leave_log(TaskId(10));
    live(0);
    for (int left = durable; const uint64_t number : {1, 2}) {
      send_rows(number, number == 1 ? 0 : 99);
      for (; left > 0 && (number == 2 || acknowledged(0) == 0); --left) sync_next();
    }
    live(0);
    for (uint64_t number = acknowledged(0) + 1; number <= 2; ++number) send_rows(number, number == 1 ? 0 : 99);
    sync_all();
    ASSERT_TRUE(failure_.ok()) << failure_;
    EXPECT_TRUE(text_sent(2) == results(2)) << durable;
  }
}
}  // namespace
}  // namespace rs
