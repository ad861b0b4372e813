// E19: a quarantine that is added to a job with a history learns where it starts, and loses no refused line.
#include "engine/errors/added_quarantine.h"

#include <gtest/gtest.h>

#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "engine/graph_check.h"
#include "engine/task/task_rig.h"

namespace rs {
namespace {
class RowStore : public SinkStore {
 public:
  std::unique_ptr<Sink> open(TaskId, Incarnation, const std::string&, std::string* last_token,
                             std::function<void()>) override {
    *last_token = token;
    return std::make_unique<Handle>(this);
  }
  std::string rows, token;

 private:
  struct Handle : Sink {
    explicit Handle(RowStore* store) : to(*store) {}
    void write(Bytes bytes) override {
      for (const auto& piece : bytes) staged += *piece;
    }
    void drop() override { staged.clear(); }
    void append(std::string new_token, Bytes bytes) override {
      RS_CHECK(bytes.empty(), "the sink writes its rows ahead");
      to.rows += std::exchange(staged, {});
      to.token = std::move(new_token);
      ++appends;
    }
    uint64_t committed() override { return appends; }
    Status status() override { return Ok(); }
    RowStore& to;
    std::string staged;
    uint64_t appends = 0;
  };
};

// The source (task 0) feeds the middle task (1) over channel 0, and that feeds the sink (2) over channel 1. The
// quarantine is task 3, with channel 2 from the source and channel 3 from the middle task.
class AddedQuarantineTest : public TaskRig {
 protected:
  AddedQuarantineTest() {
    sinks_ = &store_;
    graph_.tasks = {{.name = "source.0", .kind = TaskKind::kSource, .outputs = {{.channels = {ChannelId(0)}}}},
                    {.name = "middle.0", .in = {ChannelId(0)}, .outputs = {{.channels = {ChannelId(1)}}}},
                    {.name = "sink.0", .kind = TaskKind::kSink, .sink = SinkSpecPhysical{}, .in = {ChannelId(1)}}};
    graph_.channels = {{TaskId(0), TaskId(1)}, {TaskId(1), TaskId(2)}};
    graph_.sources = {TaskId(0)};
  }
  ~AddedQuarantineTest() override {
    task_.reset();
    broken_variant = Variant::kNone;
  }
  void amend() { add_quarantine({.mode = SinkMode::kToken, .path = "q"}, &graph_); }
  void start_quarantine(uint64_t of_source, uint64_t of_middle) {
    amend();
    start(TaskId(3));
    RS_CHECK(sent<Hello>(2).back().want == kAsksForStart, "a quarantine without a record asks");
    say(2, Welcome{Incarnation(1), Epoch(of_source)});
    say(3, Welcome{Incarnation(1), Epoch(of_middle)});
  }
  // The middle task's receiver has 40 epochs, and the next one arrives before the quarantine has dialled again.
  void run_middle_after_question() {
    amend();
    start(TaskId(1));
    dial(1, 40);
    ask_for_start(3);
    welcome(0);
    epoch(0, 41, {lines(41, 0, "a\n")});
  }
  RowStore store_;
};

TEST_F(AddedQuarantineTest, ExistingTasksAndChannelsKeepTheirPlaces) {
  EXPECT_FALSE(has_added_quarantine(graph_));
  amend();
  EXPECT_TRUE(is_sound(graph_) && is_added_quarantine(graph_, TaskId(3)));
  EXPECT_EQ(graph_.tasks[2].name, "sink.0");
  EXPECT_EQ(graph_.tasks[1].outputs[0].channels[0], ChannelId(1));
  EXPECT_TRUE(graph_.tasks[1].outputs[1].refused);
  EXPECT_TRUE(graph_.tasks[2].outputs.empty());
}

TEST_F(AddedQuarantineTest, EachChannelStartsWhereItsSenderSaidOnceThatIsDurable) {
  start_quarantine(1'000'000'005, 1'000'000'000);
  EXPECT_EQ(sent<Hello>(2).size(), 1U) << "the start is not durable";
  sync();
  EXPECT_EQ(sent<Hello>(2).back().want, Epoch(1'000'000'006));
  EXPECT_EQ(sent<Hello>(3).back().want, Epoch(1'000'000'001));
  welcome(2);
  welcome(3);
  epoch(2, 1'000'000'006, {lines(1'000'000'006, 0, "later\n")});
  epoch(3, 1'000'000'001, {lines(1'000'000'001, 0, "bad\n")});
  EXPECT_EQ(store_.rows, "bad\n");
  start(TaskId(3));
  EXPECT_EQ(sent<Hello>(2).back().want, Epoch(1'000'000'006)) << "the token holds the start";
  EXPECT_EQ(sent<Hello>(3).back().want, Epoch(1'000'000'002));
  welcome(2);
  welcome(3);
  epoch(2, 1'000'000'006, {lines(1'000'000'006, 0, "later\n")});
  for (uint64_t e = 1'000'000'002; e <= 1'000'000'006; ++e) epoch(3, e, {});
  EXPECT_EQ(store_.rows, "bad\nlater\n");
}

TEST_F(AddedQuarantineTest, ACrashBeforeTheRecordAsksAgainAndOneAfterItDoesNot) {
  start_quarantine(7, 0);
  start(TaskId(3));
  EXPECT_EQ(sent<Hello>(2).back().want, kAsksForStart);
  say(2, Welcome{Incarnation(1), Epoch(0)});
  say(3, Welcome{Incarnation(1), Epoch(0)});
  sync();
  start(TaskId(3));
  EXPECT_EQ(sent<Hello>(2).back().want, Epoch(1));
}

TEST_F(AddedQuarantineTest, ASenderThatEndedLongAgoHoldsNothingUp) {
  start_quarantine(3, 2'000'000'000);
  sync();
  say(2, Welcome{Incarnation(1), Epoch(3)});
  welcome(3);
  epoch(3, 2'000'000'001, {lines(2'000'000'001, 0, "bad\n")}, true);
  sync();
  EXPECT_EQ(store_.rows, "bad\n");
  EXPECT_TRUE(finished_);
}

TEST_F(AddedQuarantineTest, ATransparentTaskStartsAtItsReceiversAndEndsNothingUntilThatIsRecorded) {
  run_middle_after_question();
  EXPECT_EQ(sent<Welcome>(3).back().final_epoch, Epoch(40));
  EXPECT_EQ(sent<Hello>(0).back().want, Epoch(41)) << "its sender may have trimmed the earlier epochs";
  EXPECT_TRUE(sent<End>(1).empty());
  dial(3, 40);
  EXPECT_EQ(sent<End>(1).size(), 1U);
  EXPECT_EQ(sent<End>(3).size(), 1U);
}

// After a crash of both tasks, the quarantine would be told to start after epoch 41.
TEST_F(AddedQuarantineTest, WithoutWaitingAnEpochEndsThatTheQuarantineMayNeverGet) {
  broken_variant = Variant::kAddedQuarantineNotAwaited;
  run_middle_after_question();
  EXPECT_EQ(sent<End>(1).size(), 1U);
}

TEST_F(AddedQuarantineTest, ADurableTaskEndsItsLoggedEpochsOnTheNewChannelToo) {
  graph_.tasks[1].kind = TaskKind::kDurable;
  graph_.tasks[1].program = ProgramSpec{.argv = {"cat"}};
  start(TaskId(1));
  welcome(0);
  epoch(0, 1, {});
  sync();
  amend();
  start(TaskId(1));
  ask_for_start(3);
  EXPECT_EQ(sent<Welcome>(3).back().final_epoch, Epoch(0));
  dial(3, 0);
  dial(1, 0);
  EXPECT_EQ(sent<End>(3).at(0).chunks, 0U);
  EXPECT_EQ(sent<End>(1).size(), 1U);
}

// S7: a receiver that has committed an epoch gets a replay from which lines are missing.
using SkippedInputTest = AddedQuarantineTest;
TEST_F(SkippedInputTest, AReplayMayDifferOnlyIfTheJobSkipsMissingInput) {
  graph_.tasks[2].sink->mode = SinkMode::kToken;
  const auto replay_fails = [this] {
    start(TaskId(2));
    welcome(1);
    if (store_.rows.empty()) epoch(1, 1, {lines(1, 0, "deleted\nkept\n")});
    epoch(1, 1, {lines(1, 0, "kept\n")}, false, true);
    return error_id(failure_) == ErrorId::kNondeterminism;
  };
  EXPECT_TRUE(replay_fails());
  graph_.source.skip_missing = true;
  EXPECT_FALSE(replay_fails());
  EXPECT_EQ(store_.rows, "deleted\nkept\n");
  broken_variant = Variant::kSkippedInputCompared;
  EXPECT_TRUE(replay_fails());
}
}  // namespace
}  // namespace rs
