#include "control/job_decision.h"

#include <gtest/gtest.h>

#include "base/broken.h"
#include "base/check.h"
#include "control/job_life.h"

namespace rs {
namespace {
using State = ProcessReport::State;
const std::vector<Uuid> kNodes = {{1, 1}, {2, 2}, {3, 3}};

// A job with one process on each of three nodes, all of which run.
class JobDecisionTest : public testing::Test {
 protected:
  JobDecisionTest() {
    assign_processes(&record_, 3, kNodes, {});
    for (uint32_t i = 0; i < 3; ++i) report(i, State::kRunning);
  }
  ProcessReport& report(uint32_t process, State state, uint64_t epoch = 0) {
    ProcessReport& report = reports_[process];
    report = {.job = "j1", .process = ProcessId(process), .incarnation = record_.processes[process].incarnation};
    report.state = state;
    report.epoch = Epoch(epoch);
    return report;
  }
  std::optional<JobDecision> decision() {
    std::vector<const ProcessReport*> reports;
    for (const ProcessReport& report : reports_) reports.push_back(report.incarnation.value == 0 ? nullptr : &report);
    ProcessCounts running;
    count_processes(record_, &running);
    return decide({record_, reports, living_, lost_, running, wall_ns_, {}, full_, balances_, older_, ages_ns_});
  }
  std::vector<uint32_t> replaced() {
    std::vector<uint32_t> all;
    if (const auto decided = decision())
      for (const ReplacedProcess& process : decided->replaced) all.push_back(process.process.value);
    return all;
  }
  // Process 0 fails by itself; the record is the next one. False: the job has failed.
  bool fail(uint64_t epoch, FailureKind kind = FailureKind::kTransient) {
    ProcessReport& failed = report(0, State::kExited, epoch);
    failed.failure = "no such column\nwhere: epoch 2";
    failed.own_failure = true;
    failed.failure_kind = kind;
    record_ = decode_record(encode_record(decision()->next)).value();  // All that a new leader has.
    return !has_ended(record_.state);
  }

  JobRecord record_{.id = "j1"};
  ProcessReport reports_[3];
  std::vector<Uuid> living_ = kNodes;
  std::set<Uuid> lost_, full_, older_;
  std::vector<int64_t> ages_ns_;
  int64_t wall_ns_ = 77;
  bool balances_ = false;
};

TEST_F(JobDecisionTest, AHealthyJobIsLeftAlone) { EXPECT_EQ(decision(), std::nullopt); }

TEST_F(JobDecisionTest, AFullDiskMovesOnlyWhatHasNotStartedAndCanGoElsewhere) {
  full_ = {kNodes[0], kNodes[1]};
  report(0, State::kRunning).pid = 4711;
  report(1, State::kStarting);
  EXPECT_EQ(decision(), std::nullopt) << "no node is better";
  living_ = {kNodes[2]};
  EXPECT_EQ(replaced(), std::vector<uint32_t>{1});
}

TEST_F(JobDecisionTest, BalancingLeavesTheLargestStateWhereItIs) {
  for (Assignment& process : record_.processes) process.node = kNodes[0];
  report(1, State::kRunning).tasks = {{.state_bytes = 1000}};
  balances_ = true;
  EXPECT_EQ(replaced(), (std::vector<uint32_t>{0, 2}));
  record_ = decision()->next;
  EXPECT_EQ(decision(), std::nullopt);
}

TEST_F(JobDecisionTest, ASilentNodeIsNotALostOne) {
  for (ProcessReport& report : reports_) report = {};
  EXPECT_EQ(decision(), std::nullopt);
}

TEST_F(JobDecisionTest, WhatExitedGetsANewIncarnationOnAnotherNode) {
  report(1, State::kExited).failure = "it was killed";
  const auto decided = decision();
  ASSERT_TRUE(decided);
  ASSERT_EQ(decided->replaced.size(), 1u);
  EXPECT_EQ(decided->replaced[0].why, "it was killed");
  const Assignment& now = decided->next.processes[1];
  EXPECT_EQ(now.incarnation, Incarnation(4));
  EXPECT_EQ(now.node, kNodes[0]);
  EXPECT_EQ(now.failures, 0u) << "nobody is to blame";
  EXPECT_EQ(decided->next.processes[0], record_.processes[0]);
}

TEST_F(JobDecisionTest, ProcessesOfALostNodeAreReplaced) {
  lost_ = {kNodes[2]};
  living_ = {kNodes[0], kNodes[1]};
  EXPECT_EQ(replaced(), std::vector<uint32_t>{2});
  living_.clear();
  EXPECT_EQ(decision(), std::nullopt) << "no node can take it";
}

TEST_F(JobDecisionTest, AProcessThatItsPeerCannotReachIsReplaced) {
  reports_[2].unreachable = {Incarnation(2)};
  EXPECT_EQ(replaced(), std::vector<uint32_t>{1});
  reports_[1].state = State::kStarting;
  EXPECT_EQ(decision(), std::nullopt) << "it is not up yet";
}

TEST_F(JobDecisionTest, WhoReachesNobodyIsReplacedAndNotAllOthers) {
  reports_[2].unreachable = {Incarnation(1), Incarnation(2)};
  EXPECT_EQ(replaced(), std::vector<uint32_t>{2});
}

TEST_F(JobDecisionTest, AComplaintAboutAFormerIncarnationIsVoid) {
  report(1, State::kExited);
  record_ = decision()->next;
  report(1, State::kRunning);
  reports_[2].unreachable = {Incarnation(2)};
  EXPECT_EQ(decision(), std::nullopt);
}

TEST_F(JobDecisionTest, AJobHasFinishedWhenAllProcessesHave) {
  report(0, State::kFinished);
  report(1, State::kFinished);
  EXPECT_EQ(decision(), std::nullopt);
  report(2, State::kFinished);
  const JobRecord next = decision()->next;
  EXPECT_EQ(next.state, JobState::kFinished);
  EXPECT_EQ(next.ended_wall_ns, 77);
}

TEST_F(JobDecisionTest, FourFailuresOfItsOwnWithoutANewEpochFailAJob) {
  EXPECT_TRUE(fail(0));
  EXPECT_TRUE(fail(0));
  EXPECT_TRUE(fail(0));
  EXPECT_FALSE(fail(0));
  EXPECT_EQ(record_.state, JobState::kFailed);
  EXPECT_EQ(record_.reason, "no such column\ntask: process 0, which failed 4 times without progress\nwhere: epoch 2");
}

TEST_F(JobDecisionTest, ANewEpochBetweenFailuresBeginsTheCountAnew) {
  for (uint64_t epoch = 1; epoch < 10; ++epoch) EXPECT_TRUE(fail(epoch));
  EXPECT_TRUE(fail(9));
  EXPECT_TRUE(fail(0)) << "it failed before it had read its log";
  EXPECT_FALSE(fail(9));
}

TEST_F(JobDecisionTest, KillsAndLostNodesNeverFailAJob) {
  EXPECT_TRUE(fail(0));
  for (int i = 0; i < 20; ++i) {
    report(0, State::kExited).failure = "it was killed";
    record_ = decision()->next;
    lost_ = {record_.processes[0].node};
    report(0, State::kRunning);
    record_ = decision()->next;
    lost_.clear();
  }
  EXPECT_EQ(record_.state, JobState::kRunning);
  EXPECT_EQ(record_.processes[0].failures, 1u) << "they do not take back what counted either";
}

TEST_F(JobDecisionTest, AJobGetsItsNextLayoutWhenAllItTookInIsInItsOutput) {
  record_.spec = {1, 1};
  ASSERT_TRUE(change_layout(&record_, {{2, 2}, 5}));
  for (uint32_t i = 0; i < 3; ++i) report(i, State::kRunning, 7);
  EXPECT_EQ(decision(), std::nullopt) << "it still takes in";
  reports_[0].stopped_behind = Epoch(8);
  reports_[0].epoch = reports_[1].epoch = Epoch(8);
  EXPECT_EQ(decision(), std::nullopt) << "process 2 lacks an epoch";
  report(2, State::kFinished, 3);  // all its sources have ended
  reports_[2].writes_output = true;
  reports_[2].stage = 1;
  reports_[2].tasks = {{.task = TaskId(2), .tuples_out = 70}};
  record_.totals.tuples_out = 5;
  const JobRecord next = decision()->next;
  EXPECT_EQ(next.layout, 2u);
  EXPECT_EQ(next.spec, (Uuid{2, 2}));
  EXPECT_EQ(next.loads_from, (Uuid{1, 1}));
  EXPECT_EQ(next.begins_behind, Epoch(8));
  EXPECT_EQ(next.next, std::nullopt);
  EXPECT_EQ(next.former_processes, 3u);
  EXPECT_EQ(next.totals.tuples_out, 75u) << "the sinks of the next layout count from 0";
  ASSERT_EQ(next.processes.size(), 5u);
  EXPECT_EQ(next.processes[0].incarnation, Incarnation(4)) << "the sources are fenced too";
  EXPECT_EQ(next.processes[4].incarnation, Incarnation(8));
}

class InPlaceDecisionTest : public JobDecisionTest {
 protected:
  void SetUp() override {
    record_.spec = {1, 1};
    PlanChange update{.text = "next", .fill_logs = 1, .staying_processes = 2};
    update.in_place = {record_.processes[1].incarnation};
    ASSERT_TRUE(change_layout(&record_, {{2, 2}, 3, update}));
    for (uint32_t i = 0; i < 3; ++i) report(i, State::kRunning, 8);
  }
  void decide_after(FillReport::State state) {
    reports_[1].fill = {{2, 2}, state, "why"};
    record_ = decode_record(encode_record(decision().value().next)).value();
  }
  void drain() {
    decide_after(FillReport::State::kCaughtUp);
    reports_[0].stopped_behind = Epoch(8);
    decide_after(FillReport::State::kCaughtUp);
  }
};

TEST_F(InPlaceDecisionTest, TheJobPausesOnlyWhenTheFillHasCaughtUp) {
  EXPECT_FALSE(pauses(record_));
  reports_[1].fill = {{3, 3}, FillReport::State::kCaughtUp};
  EXPECT_EQ(decision(), std::nullopt) << "that is the fill of another update";
  drain();
  EXPECT_TRUE(pauses(record_));
  EXPECT_EQ(decision(), std::nullopt);
  decide_after(FillReport::State::kWritten);
  EXPECT_EQ(record_.begins_behind, Epoch(8));
  EXPECT_EQ(record_.heir, record_.processes[1].incarnation);
}

TEST_F(InPlaceDecisionTest, AFailureReplacesTheProcessesOnlyIfTheyMayHavePaused) {
  const JobRecord asked = record_;
  decide_after(FillReport::State::kFailed);
  EXPECT_EQ(record_.processes, asked.processes);
  EXPECT_EQ(record_.failed_update, "why");
  record_ = asked;
  drain();
  decide_after(FillReport::State::kFailed);
  EXPECT_NE(record_.processes, asked.processes);
}

TEST_F(InPlaceDecisionTest, WithoutItsFillerTheUpdateIsFilledFromTheLogs) {
  drain();
  reports_[1].state = State::kExited;
  record_ = decision().value().next;
  EXPECT_TRUE(pauses(record_));
  report(1, State::kRunning, 8);
  record_ = decision().value().next;
  EXPECT_EQ(record_.fills_behind, Epoch(8));
  report(0, State::kFinished);
  EXPECT_EQ(decision().value().next.heir, Incarnation());
}

TEST_F(JobDecisionTest, AChangeWaitsUntilTheOneBeforeItIsOver) {
  record_.loads_from = {1, 1};
  record_.begins_behind = Epoch(8);
  ASSERT_TRUE(change_layout(&record_, {{2, 2}, 5}));
  EXPECT_FALSE(pauses(record_));
  for (uint32_t i = 0; i < 3; ++i) report(i, State::kRunning, 8);
  reports_[0].stopped_behind = Epoch(8);
  EXPECT_EQ(decision(), std::nullopt);
  const std::vector<const ProcessReport*> all = {&reports_[0], &reports_[1], &reports_[2]};
  EXPECT_TRUE(has_loaded(record_, all));
  report(1, State::kStarting);
  EXPECT_FALSE(has_loaded(record_, all));
  record_.loads_from = {};
  EXPECT_TRUE(pauses(record_));
}

TEST(StopJob, TakesPlaceOfAChange) {
  JobRecord record{.id = "j1"};
  EXPECT_TRUE(change_layout(&record, {{2, 2}, 5}));
  EXPECT_TRUE(stop_job(&record, true, 5));
  EXPECT_FALSE(pauses(record));
  EXPECT_FALSE(change_layout(&record, {{2, 2}, 5}));
}

TEST(StopJob, EndsAtOnceOrWhenWhatWasTakenInIsWritten) {
  JobRecord record{.id = "j1"};
  EXPECT_TRUE(stop_job(&record, true, 5));
  EXPECT_EQ(record.state, JobState::kDraining);
  EXPECT_FALSE(stop_job(&record, true, 6)) << "it drains already";
  EXPECT_TRUE(stop_job(&record, false, 7)) << "who does not want to wait";
  EXPECT_EQ(record.state, JobState::kCanceled);
  EXPECT_EQ(record.ended_wall_ns, 7);
  EXPECT_FALSE(stop_job(&record, false, 8));
}

TEST_F(JobDecisionTest, AnEndlessJobRetriesWithoutLimitInAFormatThatOlderNodesRead) {
  record_.endless = true;
  for (int attempt = 0; attempt < 100; ++attempt, wall_ns_ += 3600 * kSecond) ASSERT_TRUE(fail(3));
  EXPECT_TRUE(is_retrying(record_));
  EXPECT_EQ(record_.reason, "no such column\ntask: process 0\nwhere: epoch 2");
  EXPECT_FALSE(needs_current_release(record_));
}

TEST_F(JobDecisionTest, ThePauseBeforeARetryDoublesUpToFiveSeconds) {
  record_.endless = true;
  ASSERT_TRUE(fail(0));
  for (const int64_t pause_ms : {200, 400, 800, 1600, 3200, 5000, 5000}) {
    report(0, State::kExited).own_failure = true;
    report(1, State::kRunning).unreachable = {record_.processes[0].incarnation};
    ages_ns_.assign(3, pause_ms * kMillisecond - 1);
    EXPECT_EQ(decision(), std::nullopt) << pause_ms;
    ages_ns_.assign(3, pause_ms * kMillisecond);
    ASSERT_TRUE(fail(0));
  }
}

TEST_F(JobDecisionTest, RetriesEndAfterTheirTimeWhichProgressRestarts) {
  record_.retry_for_ms = 60'000;
  for (const uint64_t epoch : {5U, 5U, 6U, 6U}) {
    ASSERT_TRUE(fail(epoch));
    wall_ns_ += 40 * kSecond;
  }
  EXPECT_FALSE(fail(6));
  EXPECT_TRUE(is_resumable(record_));
}

TEST_F(JobDecisionTest, WhatNoRetryCuresEndsAnEndlessJobToo) {
  const JobRecord start = record_;
  for (const FailureKind kind : {FailureKind::kPermanent, FailureKind::kEveryLine}) {
    record_ = start;
    record_.endless = true;
    // The source commits an epoch in each attempt, which is empty or only quarantines lines.
    for (uint64_t attempt = 1; attempt < kMostFailures; ++attempt) ASSERT_TRUE(fail(attempt, kind));
    EXPECT_FALSE(is_retrying(record_));
    EXPECT_FALSE(fail(kMostFailures, kind));
  }
}

TEST_F(JobDecisionTest, LostTransactionsEndAJobAtOnce) {
  record_.endless = true;
  ProcessReport& exited = report(0, State::kExited);
  exited.own_failure = true;
  exited.failure_kind = FailureKind::kPermanent;
  exited.failure = "the brokers have lost transactions in kafka://prod/out";
  EXPECT_EQ(decision().value().next.state, JobState::kFailed);
}

TEST_F(JobDecisionTest, AJobWaitsUntilTheFailedProcessCommitsAnEpoch) {
  record_.retry_for_ms = 60'000;
  ASSERT_TRUE(fail(5));
  report(0, State::kRunning, 5);
  EXPECT_EQ(decision(), std::nullopt);
  report(0, State::kRunning, 6);
  record_ = decision()->next;
  EXPECT_FALSE(is_retrying(record_));
  EXPECT_EQ(record_.processes[0].failures, 0U);
  EXPECT_EQ(decision(), std::nullopt);
}

TEST_F(JobDecisionTest, AProcessWithoutWorkRecoversByStayingUp) {
  record_.endless = true;
  ASSERT_TRUE(fail(5));
  report(0, State::kRunning, 5);
  ages_ns_.assign(3, kIdleRecoveryNs - 1);
  EXPECT_EQ(decision(), std::nullopt);
  ages_ns_.assign(3, kIdleRecoveryNs);
  report(1, State::kRunning, 5).lag_bytes = 10;
  EXPECT_EQ(decision(), std::nullopt) << "input is waiting, so the program may be hanging";
  report(1, State::kRunning, 5);
  EXPECT_FALSE(is_retrying(decision()->next));
}

TEST_F(JobDecisionTest, AJobThatOlderNodesCanSeeFailsForGood) {
  older_ = {kNodes[2]};
  while (fail(0)) EXPECT_FALSE(needs_current_release(record_));
  EXPECT_FALSE(is_resumable(record_));
  EXPECT_FALSE(needs_current_release(record_));
}

TEST_F(JobDecisionTest, OnlyAJobInANewFormatLeavesAnOlderNode) {
  older_ = {kNodes[2]};
  EXPECT_EQ(decision(), std::nullopt);
  record_.recent_plan = true;
  living_.pop_back();
  EXPECT_EQ(replaced(), std::vector<uint32_t>{2});
}

class DrainedJobTest : public JobDecisionTest {
 protected:
  DrainedJobTest() {
    record_.input_bytes = 100;
    RS_CHECK(stop_job(&record_, true, 1), "the job was running");
  }
  bool is_partial_after(uint64_t bytes) {
    for (uint32_t i = 0; i < 3; ++i) report(i, State::kFinished);
    reports_[0].tasks = {{.bytes_in = bytes}};
    return is_partial(decision()->next);
  }
  void stop_and_resume() {
    const JobRecord running = record_;
    RS_CHECK(stop_job(&record_, false, 2), "a drain can be cut short");
    keep_state(running, false, &record_);
    resume_job(&record_, std::nullopt, kNodes, {});
  }
};

TEST_F(DrainedJobTest, ItIsPartialOnlyIfFiniteInputWasLeft) {
  EXPECT_TRUE(is_partial_after(99));
  EXPECT_FALSE(is_partial_after(100));
  record_.endless = true;
  EXPECT_FALSE(is_partial_after(99));
}

TEST_F(DrainedJobTest, ItIsStillPartialAfterAResume) {
  stop_and_resume();
  EXPECT_TRUE(is_partial_after(99));
}

TEST_F(DrainedJobTest, TheVariantThatForgetsTheDrainCallsItComplete) {
  const ScopedVariant broken(Variant::kResumeForgetsDrain);
  stop_and_resume();
  EXPECT_FALSE(is_partial_after(99));
}
}  // namespace
}  // namespace rs
