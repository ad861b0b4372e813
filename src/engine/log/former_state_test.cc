#include "engine/log/former_state.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "base/broken.h"
#include "base/error.h"
#include "base/hash.h"
#include "engine/task/task_rig.h"
#include "engine/test_count.h"
#include "engine/test_emitter.h"

namespace rs {
namespace {
const std::string kLetters = "a\nb\nc\nd\ne\nf\ng\nh\n";

// channel 0 -> a running count -> channel 1. The count is one task of a stage, whose size changes from life to life.
class FormerStateTest : public TaskRig {
 protected:
  FormerStateTest() {
    TaskSpec count{.name = "count", .kind = TaskKind::kDurable, .fold = test_count(), .emit_changes = true};
    count.in = {ChannelId(0)};
    count.outputs = {{.channels = {ChannelId(1)}}};
    graph_.channels = {{TaskId(0), TaskId(1)}, {TaskId(1), TaskId(2)}};
    graph_.tasks = {{.name = "a"}, count, {.name = "b"}};
  }
  void begin(const FormerStage& former) {
    former_ = former;
    start(TaskId(1));
  }
  // An epoch with each line of which this task owns the key; what it says then.
  std::string count(uint64_t number, const std::string& lines = kLetters) {
    dial(1, number - 1);
    welcome(0);
    const auto combiner = test_count()->make_combiner();
    const rs::Run all{0, static_cast<uint32_t>(lines.size())};
    EXPECT_TRUE(combiner->add(Batch{lines, {&all, 1}}, nobody).ok());
    std::vector<uint32_t> owners;
    for (uint16_t group = 0; group < kKeyGroups; ++group) owners.push_back(owner_of(KeyGroup(group), former_.tasks));
    std::vector<std::string> payloads(former_.tasks);
    combiner->flush(owners, &payloads);
    epoch(0, number,
          {make_chunk(Epoch(number), {TaskId(0), number, 0}, PayloadKind::kEntries, payloads[former_.number], 1)});
    sync();
    acknowledge(1, number);
    return text_sent(1);
  }
  // The keys that keep their count if a new task dies when one record of its first snapshot is durable.
  std::string kept_after_half_a_snapshot() {
    begin({});
    std::string lines = kLetters;
    for (int i = 0; i < 1'500; ++i) absl::StrAppend(&lines, i, std::string(1000, '-'), "\n");
    count(1, lines);
    leave_log(TaskId(10));
    begin({.last = Epoch(1), .logs = {TaskId(10)}});
    EXPECT_GT(records(), 1u);
    sync_next();
    begin(former_);
    sync();
    return all(count(2), "2");
  }
  static std::string all(const std::string& said, const std::string& number) {  // the keys that have this number
    std::string keys;
    for (size_t at = said.find("\t" + number + "\n"); at != said.npos; at = said.find("\t" + number + "\n", at + 1))
      keys += said[at - 1];
    std::sort(keys.begin(), keys.end());
    return keys;
  }
};

TEST_F(FormerStateTest, EachKeyFindsItsCountInAStageThatGrowsAndShrinks) {
  begin({});
  EXPECT_EQ(all(count(1), "1"), "abcdefgh");
  leave_log(TaskId(10));
  std::string grown;
  for (uint32_t number = 0; number < 3; ++number) {
    begin({.last = Epoch(1), .logs = {TaskId(10)}, .number = number, .tasks = 3});
    sync();
    grown += count(2);
    leave_log(TaskId(20 + number));
  }
  EXPECT_EQ(all(grown, "2"), "abcdefgh") << grown;
  EXPECT_EQ(grown.size(), 8 * 4u) << "no key has two owners";
  begin({.last = Epoch(2), .logs = {TaskId(20), TaskId(21), TaskId(22)}});
  sync();
  EXPECT_EQ(all(count(3), "3"), "abcdefgh");
  EXPECT_TRUE(failure_.ok()) << failure_;
}

TEST_F(FormerStateTest, ATaskHasNothingBeforeItsFirstSnapshotIsDurable) {
  begin({});
  count(1);
  leave_log(TaskId(10));
  for (int life = 0; life < 3; ++life) {  // each but the last dies too early
    begin({.last = Epoch(1), .logs = {TaskId(10)}});
    EXPECT_TRUE(sent<Hello>(0).empty()) << "that would acknowledge what only the old log holds";
  }
  sync();
  EXPECT_EQ(acknowledged(0), 1u);
  begin({.last = Epoch(1), .logs = {TaskId(99)}});  // the old log is gone, and nobody asks for it
  EXPECT_EQ(all(count(2), "2"), "abcdefgh");
}

TEST_F(FormerStateTest, HalfASnapshotCountsForNothing) { EXPECT_EQ(kept_after_half_a_snapshot(), "abcdefgh"); }

TEST_F(FormerStateTest, TheVariantThatTrustsHalfASnapshotLosesCounts) {
  const ScopedVariant broken(Variant::kHalfASnapshotCounts);
  EXPECT_EQ(kept_after_half_a_snapshot(), "");
}

TEST_F(FormerStateTest, ALargeStateIsFoldedInManySteps) {
  begin({});
  constexpr uint64_t kEpochs = 16;
  for (uint64_t e = 1; e <= kEpochs; ++e) {
    std::string lines = kLetters;
    for (int i = 0; i < 270; ++i) absl::StrAppend(&lines, e, "-", i, std::string(1000, '-'), "\n");
    count(e, lines);
  }
  leave_log(TaskId(10));
  begin({.last = Epoch(kEpochs), .logs = {TaskId(10)}});
  EXPECT_EQ(records(), 0u) << "its process says between that it lives";
  run();
  sync();
  EXPECT_EQ(all(count(kEpochs + 1), absl::StrCat(kEpochs + 1)), "abcdefgh");
}

TEST_F(FormerStateTest, ALogThatEndsElsewhereIsRefused) {
  begin({});
  count(1);
  leave_log(TaskId(10));
  begin({.last = Epoch(2), .logs = {TaskId(10)}});
  EXPECT_EQ(error_id(failure_), ErrorId::kStateDamaged);
}
}  // namespace
}  // namespace rs
