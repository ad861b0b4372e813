#include "control/autoscaler.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "io/sim/random.h"

namespace rs {
namespace {
using State = ProcessReport::State;

// A job whose source is process 0; the others are the tasks of stage 1, which scales.
class AutoscalerTest : public testing::Test {
 protected:
  AutoscalerTest() {
    record_.scaling = {.policy = Scaling::Policy::kMarks, .low = 35, .high = 50, .ranges = {{1, 1, 16}}};
    resize(2);
  }
  void show() {
    jobs_.take(io::MetaSnapshot{std::string(kJobKeys),
                                io::Revision(++revision_),
                                {{job_key("j1"), encode_record(record_), io::Revision(revision_)}}});
  }
  void resize(uint32_t tasks) {
    record_.processes.clear();
    assign_processes(&record_, tasks + 1, {kNode}, {});
    ++record_.layout;
    show();
  }
  void replace(size_t process) {
    record_.processes[process].incarnation = Incarnation(++record_.minted);
    show();
  }
  // So many seconds of this load, with a report of each process in each of them; what was ordered, as "second: tasks".
  std::string run(int seconds, uint64_t tuples_per_second, double busy = 0) {
    std::string orders;
    for (int second = 1; second <= seconds; ++second) {
      now_ns_ += kSecond;
      NodeReport report{{{"j1", io::Revision(revision_), 0}}, {}};
      for (uint32_t i = 0; i < record_.processes.size(); ++i) {
        TaskFacts& facts = facts_[record_.processes[i].incarnation];
        const uint64_t others = (tuples_per_second - lag_) / (record_.processes.size() - 1);
        facts.tuples_in += i == 0 ? tuples_per_second : others;
        facts.tuples_out += i == 0 ? out_ : 0;
        facts.busy_ns += static_cast<int64_t>(busy * kSecond);
        report.processes.push_back({.job = "j1",
                                    .process = ProcessId(i),
                                    .incarnation = record_.processes[i].incarnation,
                                    .state = State::kRunning,
                                    .stage = i == 0 ? 0u : 1u,
                                    .tasks = {facts}});
      }
      leader_.hear(kNode, std::move(report), now_ns_);
      for (const ScaleOrder& order : scaler_.step(jobs_, leader_, now_ns_))
        absl::StrAppend(&orders, second, ": ", order.stages.at(0).tasks, " ");
    }
    return orders;
  }

  const Uuid kNode = {1, 1};
  JobRecord record_{.id = "j1"};
  KnownJobs jobs_;
  Leader leader_{io::Revision(1)};
  Autoscaler scaler_;
  uint64_t revision_ = 0;
  int64_t now_ns_ = 100 * kSecond;
  uint64_t out_ = 0, lag_ = 0;  // tuples/s that the source sends, and that stage 1 does not get to
  std::map<Incarnation, TaskFacts> facts_;
};

TEST_F(AutoscalerTest, ALoadBeyondAMarkChangesTheStageWithinFiveSeconds) {
  EXPECT_EQ(run(20, 85), "");
  EXPECT_EQ(run(4, 450), "3: 11 ");
  resize(11);
  EXPECT_EQ(run(20, 450), "");
  EXPECT_EQ(run(4, 40), "3: 1 ");
}

TEST_F(AutoscalerTest, AChangeIsLeftAloneForAWhile) {
  EXPECT_EQ(run(7, 450), "4: 11 ");
  resize(11);
  EXPECT_EQ(run(8, 40), "5: 1 ");
}

TEST_F(AutoscalerTest, AMomentIsNoLoad) {
  run(10, 85);
  EXPECT_EQ(run(2, 450), "");
  EXPECT_EQ(run(10, 85), "");
}

TEST_F(AutoscalerTest, AStageGrowsWhileItWorksOnALargeBatch) {
  run(10, 85, 0.3);
  EXPECT_EQ(run(1, 450, 1), "");
  EXPECT_EQ(run(4, 0, 1), "2: 11 ");
}

TEST_F(AutoscalerTest, AStageThatIsBusyFromTheStartDoesNotShrink) { EXPECT_EQ(run(20, 0, 1), ""); }

TEST_F(AutoscalerTest, RareBatchesCountAsTheirAverage) {
  run(10, 85, 1);
  for (int batch = 0; batch < 10; ++batch) {
    EXPECT_EQ(run(4, 0, 1), "") << batch;
    EXPECT_EQ(run(1, 5 * 85, 1), "") << batch;
  }
  EXPECT_EQ(run(4, 0, 0), "3: 1 ") << "the input has ended";
}

TEST_F(AutoscalerTest, ALoadThatLiesAtAMarkSoonChangesNothing) {
  io::SimRandom random(1, "load");
  int changes = 0;
  for (int second = 0; second < 1800; ++second) {
    uint64_t tuples = 0;  // 50 as a rule
    for (int i = 0; i < 400; ++i) tuples += random.below(8) == 0 ? 1 : 0;
    const std::string order = run(1, tuples);
    if (order.empty()) continue;
    ++changes;
    resize(static_cast<uint32_t>(std::stoul(order.substr(order.find(' ')))));
  }
  EXPECT_GT(changes, 1);
  EXPECT_LE(changes, 6);
}

TEST_F(AutoscalerTest, TasksThatDieAllTheTimeDoNotHinderIt) {
  run(10, 85);
  std::string orders;
  for (int i = 0; i < 4; ++i) {
    replace(1 + static_cast<size_t>(i) % 2);
    orders += run(2, 450);
  }
  EXPECT_NE(orders, "");
}

TEST_F(AutoscalerTest, ADryRunSaysEachThingOnce) {
  record_.scaling->dry_run = true;
  show();
  EXPECT_EQ(run(60, 450), "4: 11 ");
  EXPECT_EQ(run(30, 900), "1: 16 ");
}

TEST_F(AutoscalerTest, BusyTasksBecomeMoreSoonAndFewerSlowly) {
  record_.scaling = {.rate = 4000, .ranges = {{1, 1, 16}}};
  resize(1);
  run(10, 1000, 0.5);
  EXPECT_EQ(run(4, 1000, 1), "3: 7 ") << "four times as much is to be read";
  resize(7);
  EXPECT_EQ(run(29, 4000, 0.1), "");
  EXPECT_NE(run(5, 4000, 0.1), "");
}

// The sources read ahead, so that only the stage behind them lags.
TEST_F(AutoscalerTest, WhatComesFromTheStageBeforeIsCountedToo) {
  record_.scaling = {.rate = 1000, .ranges = {{1, 1, 16}}};
  resize(1);
  out_ = 1000;
  run(3, 1000, 0.5);
  lag_ = 500;
  EXPECT_EQ(run(4, 1000, 1), "3: 4 ") << "twice as much comes";
}

TEST_F(AutoscalerTest, AJobThatChangesOrStopsIsLeftAlone) {
  run(10, 85);
  ASSERT_TRUE(change_layout(&record_, {{2, 2}, 5}));
  show();
  EXPECT_EQ(run(10, 450), "");
  ASSERT_TRUE(stop_job(&record_, true, 1));
  show();
  EXPECT_EQ(run(10, 450), "");
}
}  // namespace
}  // namespace rs
