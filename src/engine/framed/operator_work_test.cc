// An operator from epoch to epoch: its state, timers and expiry, and what its failures leave behind.
#include "engine/framed/operator_work.h"

#include <gtest/gtest.h>

#include "base/broken.h"
#include "base/error.h"
#include "base/time.h"
#include "engine/framed/operator_process.h"
#include "engine/framed/test_operator.h"
#include "format/text/scan.h"

namespace rs::framed {
namespace {
class OperatorWorkTest : public testing::Test, ChunkSink {
 protected:
  OperatorWorkTest() { children_.add("op", TestOperator::factory(&script_)); }

  // Like a new incarnation, it continues with the changes of the earlier epochs.
  void start(bool keyed = true) {
    work_ = make_operator_work(spec_, keyed, &chain_, view_.get(), &clock_, policy_);
    for (const std::string& change : log_) {
      const Status folded = work_->state()->fold(change);
      RS_CHECK(folded.ok(), "the state reads its own changes");
    }
  }
  void start_with_quarantine(bool keyed = true) {
    policy_.quarantine = &router_;
    start(keyed);
  }
  Status run(const Tuples& tuples, bool final = false) {
    if (!tuples.empty()) work_->chunk(0, keyed_chunk(epoch_ + 1, 0, tuples));
    work_->seal();
    const ClosedEpoch closed{.epoch = Epoch(++epoch_), .final = final, .time_ns = time_ms_ * kMillisecond};
    router_.begin(closed.epoch, {});
    for (io::Wake wake;; wake = {}) {
      RS_ASSIGN_OR_RETURN(done, work_->run(closed, &wake));
      if (done) break;
      RS_CHECK(wake.kind != io::Wake::Kind::kIdle && clock_.now_ns() < deadline_ns_, "the epoch makes progress");
      if (wake.kind == io::Wake::Kind::kAt) clock_.spend(std::max<int64_t>(0, wake.at_ns - clock_.now_ns()));
      if (clock_.now_ns() >= outage_ends_ns_) script_.outage = false;
    }
    router_.flush_lines();
    for (const Chunk& change : work_->changes()) log_.push_back(*change.payload);
    return Ok();
  }
  std::string ran(const Tuples& tuples, bool final = false) {
    const Status status = run(tuples, final);
    EXPECT_TRUE(status.ok()) << status;
    return std::exchange(output_, "");
  }
  static std::string detail(const Status& error, const std::string& name) {
    for (const auto& [each, value] : report_of(error).details)
      if (each == name) return value;
    return "";
  }
  void made(size_t out, Chunk chunk) override {
    if (out == 0) output_ += *chunk.payload;
    if (out == 0) return;
    for_each_line(*chunk.payload,
                  [&](std::string_view row) { rows_.push_back(parse_quarantine_row(row).value_or(QuarantineRow())); });
  }

  TestScript script_;
  io::SimClock clock_;
  io::Processes processes_;
  io::Trace trace_{&clock_};
  io::SimChildren children_{1, &clock_, &processes_, &trace_};
  std::unique_ptr<io::Children> view_ = children_.view(processes_.start());
  TaskSpec spec_{.name = "op.0",
                 .program = ProgramSpec{.argv = {"op"}, .stage = "operator op", .framed = true},
                 .outputs = {{.channels = {ChannelId(0)}}, {.channels = {ChannelId(1)}, .refused = true}}};
  ChunkRouter router_{spec_, this};
  Chain chain_{spec_, &router_};
  ProgramPolicy policy_;
  std::unique_ptr<StatefulOperator> work_;
  uint64_t epoch_ = 0;
  int64_t time_ms_ = 1000, outage_ends_ns_ = kNever, deadline_ns_ = clock_.now_ns() + 600 * kSecond;
  std::vector<std::string> log_;
  std::string output_;
  std::vector<QuarantineRow> rows_;
};

TEST_F(OperatorWorkTest, OneProcessKeepsStateAcrossEpochsAndSeesAllKeysAtTheEnd) {
  start();
  EXPECT_EQ(ran({{"a", "x"}, {"b", "y"}, {"a", "z"}, {"", ""}}), "a 1\nb 1\na 2\n 1\n");
  EXPECT_EQ(ran({{"a", "a"}, {"b", "drop"}}), "a 3\nb 2\n");
  EXPECT_EQ(work_->state()->keys(), 2u);
  EXPECT_EQ(ran({{"c", "c"}}, true), "c 1\n=1\na=3\nc=1\n");
  EXPECT_EQ(script_.starts, 1);
  EXPECT_EQ(children_.counts().killed, 0u) << "it exits by itself";
}

TEST_F(OperatorWorkTest, AnOperatorOnLinesIsNeverGivenRows) {
  spec_.program = ProgramSpec{.argv = {"op"}, .env = {kRowsVariable}, .framed = true};
  start_with_quarantine();
  const Status refused = run({{"a", "{}"}});
  EXPECT_EQ(error_id(refused), ErrorId::kOperatorProtocol);
  EXPECT_EQ(detail(refused, "next"), "write the stage as: operator op");
  EXPECT_EQ(script_.steps, 0);
}

TEST_F(OperatorWorkTest, LinesComeInTheOrderOfTheSplits) {
  start();
  work_->chunk(0, keyed_chunk(1, 2, {{"third", ""}}));
  work_->chunk(1, keyed_chunk(1, 1, {{"second", ""}}));
  EXPECT_EQ(ran({{"first", ""}}), "first 1\nsecond 1\nthird 1\n");
}

TEST_F(OperatorWorkTest, ATimerFiresOnceBeforeTheLinesAndOtherEmptyEpochsHaveNoStep) {
  start();
  ran({{"a", "timer 500"},
       {"b", "timer 100"},
       {"c", "timer 1"},
       {"c", "cancel"},
       {"d", "timer 1"},
       {"d", "timer 900"}});
  time_ms_ += 99;
  EXPECT_EQ(ran({}), "");
  EXPECT_EQ(script_.steps, 1);
  time_ms_ += 1;
  EXPECT_EQ(ran({}), "b fired\n");
  start();
  time_ms_ += 400;
  EXPECT_EQ(ran({{"a", "x"}}), "a fired\na 2\n");
  EXPECT_EQ(ran({}, true), "d fired\na=2\nb=1\nc=2\nd=2\n") << "the end fires the remaining timers";
}

TEST_F(OperatorWorkTest, UnusedKeysExpireUnlessTheyHaveATimer) {
  script_.expire_ms = 100;
  start();
  ran({{"old", "x"}, {"used", "x"}, {"waiting", "timer 5000"}});
  time_ms_ += 60;
  ran({{"used", "x"}});
  time_ms_ += 60;
  ran({});
  EXPECT_EQ(work_->state()->keys(), 2u);
  EXPECT_EQ(script_.steps, 2);
  EXPECT_EQ(ran({{"old", "x"}, {"used", "x"}, {"waiting", "x"}}), "old 1\nused 3\nwaiting 2\n");
  start();
  time_ms_ += 100;
  EXPECT_EQ(ran({{"used", "x"}}), "used 1\n") << "also in the first epoch after a restart";
}

TEST_F(OperatorWorkTest, AFailedStepIsRepeatedInANewProcessWithTheCommittedState) {
  start();
  ran({{"a", "x"}});
  script_.flaky = 2;
  EXPECT_EQ(ran({{"a", "x"}, {"b", "flaky"}}), "a 2\nb 1\n");
  EXPECT_EQ(script_.starts, 3);
  EXPECT_EQ(work_->counts().retries, 2u);

  const ScopedVariant variant(Variant::kOperatorCacheSurvives);
  script_.flaky = 1;
  EXPECT_NE(ran({{"a", "x"}, {"b", "flaky"}}), "a 3\nb 2\n");
}

TEST_F(OperatorWorkTest, AnErrorShowsTheTracebackAndTheRecord) {
  start();
  const Status error = run({{"a", "x"}, {"b", "bad"}});
  EXPECT_EQ(error_id(error), ErrorId::kProgramFailed);
  EXPECT_EQ(detail(error, "stderr"), "Traceback:\nValueError");
  EXPECT_EQ(detail(error, "tuple"), "bad");
  EXPECT_EQ(script_.starts, kProgramTries);
}

TEST_F(OperatorWorkTest, AnExitAndATimeoutFailTheStep) {
  start();
  const Status crashed = run({{"a", "crash"}});
  EXPECT_EQ(detail(crashed, "program"), "op  exit 7");
  EXPECT_EQ(detail(crashed, "stderr"), "last words");
  policy_.limits.timeout_ms = 300;
  start();
  EXPECT_EQ(detail(run({{"a", "hang"}}), "program"), "op  killed: it took longer than --batch-timeout");
}

TEST_F(OperatorWorkTest, NeitherASlowStartNorIdlenessCountsAgainstTheTimeout) {
  children_.faults().start_ns = 60 * kSecond;
  policy_.limits.timeout_ms = 300;
  start();
  EXPECT_EQ(ran({{"a", "x"}}), "a 1\n");
  clock_.spend(100 * kSecond);
  EXPECT_EQ(ran({{"a", "x"}}), "a 2\n");
  EXPECT_EQ(script_.starts, 1);
}

TEST_F(OperatorWorkTest, ViolationsOfTheProtocolAreNotRetried) {
  for (const char* line : {"print", "foreign"}) {
    start();
    EXPECT_EQ(error_id(run({{"a", line}})), ErrorId::kOperatorProtocol) << line;
  }
  start_with_quarantine(false);
  EXPECT_TRUE(detail(run({{"a", "remember"}}), "next").starts_with("put `by FIELD` before this stage"));
  EXPECT_TRUE(rows_.empty()) << "no line is to blame";
  EXPECT_EQ(script_.starts, 3);
  spec_.program = ProgramSpec{.argv = {"cat"}, .framed = true};
  start();
  EXPECT_EQ(error_id(run({{"a", "x"}})), ErrorId::kOperatorProtocol);
}

TEST_F(OperatorWorkTest, AQuarantinedLineLeavesNoTraceInTheState) {
  start_with_quarantine();
  ran({{"a", "timer 0"}});
  EXPECT_EQ(ran({{"a", "x"}, {"a", "bad"}, {"b", "bad"}, {"a", "x"}}, true), "a fired\na 2\na 3\na=3\n");
  ASSERT_EQ(rows_.size(), 2u);
  EXPECT_EQ(rows_[0].line, "bad");
  EXPECT_EQ(rows_[0].last_words, "Traceback:\nValueError");
  EXPECT_EQ(script_.starts, 2) << "the search keeps the process";
}

TEST_F(OperatorWorkTest, TheWitnessRunsWithTheStateThatItHad) {
  start_with_quarantine();
  ran({{"a", "once"}});
  start();
  EXPECT_EQ(ran({{"a", "once"}}, true), "a=1\n");
  EXPECT_EQ(rows_.size(), 1u);
}

TEST_F(OperatorWorkTest, AnOutageQuarantinesNothing) {
  policy_.outage.retry.endless = true;
  start_with_quarantine();
  ran({{"a", "x"}});
  script_.outage = true;
  outage_ends_ns_ = clock_.now_ns() + 60 * kSecond;
  EXPECT_EQ(ran({{"a", "x"}, {"b", "x"}}), "a 2\nb 1\n");
  EXPECT_GE(clock_.now_ns(), outage_ends_ns_);
  EXPECT_TRUE(rows_.empty());
}

TEST_F(OperatorWorkTest, WithoutKeysLinesKeepTheirOrderAroundABadOne) {
  start_with_quarantine(false);
  EXPECT_EQ(work_->state(), nullptr);
  EXPECT_EQ(ran({{"", "x"}, {"", "crash"}, {"", "y"}}), "x 1\ny 1\n");
  ASSERT_EQ(rows_.size(), 1u);
  EXPECT_EQ(rows_[0].reason, "exit 7");
}

TEST_F(OperatorWorkTest, CountsAreExactUnderCrashesBadLinesAndRestarts) {
  policy_.outage.retry.endless = true;
  children_.faults().crash = 0.002;
  children_.faults().piece_bytes = 64;
  io::SimRandom random(1, "lines");
  std::map<std::string, int> counts = {{"first", 1}};
  size_t bad = 0;
  start_with_quarantine();
  ran({{"first", "x"}});
  for (int epoch = 0; epoch < 200; ++epoch) {
    if (random.below(10) == 0) start();
    script_.exits_on_error = random.below(2) == 0;
    Tuples tuples;
    std::string expected;
    for (uint64_t n = random.below(30); n > 0; --n) {
      const std::string key = std::to_string(random.below(9));
      const bool is_bad = random.below(40) == 0;
      tuples.emplace_back(key, is_bad ? "bad" : "good");
      bad += is_bad;
      if (!is_bad) expected += key + " " + std::to_string(++counts[key]) + "\n";
    }
    ASSERT_EQ(ran(tuples), expected) << "epoch " << epoch;
  }
  EXPECT_EQ(rows_.size(), bad);
  EXPECT_GT(children_.counts().crashes, 0u);
}
}  // namespace
}  // namespace rs::framed
