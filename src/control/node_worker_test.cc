#include "control/node_worker.h"

#include <gtest/gtest.h>

#include "control/placement.h"

namespace rs {
namespace {
using State = ProcessReport::State;
const Uuid kHere = {1, 1}, kThere = {2, 2};

class NodeWorkerTest : public testing::Test {
 protected:
  NodeWorkerTest() { assign_processes(&record_, 3, {kHere, kThere}, {}); }  // the first and the last one are here
  void show_all() { jobs_.take(io::MetaSnapshot{std::string(kJobKeys), io::Revision(++revision_), {entry()}}); }
  void show_change() { jobs_.take(io::MetaChange{std::string(kJobKeys), io::Revision(++revision_), {entry()}, {}}); }
  io::MetaEntry entry() const { return {job_key("j1"), encode_record(record_), io::Revision(revision_)}; }
  void replace(size_t process, const Uuid& node) {
    record_.processes[process] = {.node = node, .incarnation = Incarnation(++record_.minted)};
  }
  ProcessOrder order(uint32_t process) const {
    return {"j1", ProcessId(process), record_.processes[process].incarnation};
  }
  ProcessReport alive(const ProcessOrder& order, State state = State::kRunning) {
    ProcessReport report{.job = order.job, .process = order.process, .incarnation = order.incarnation};
    report.state = state;
    return report;
  }
  WorkerOrders step(int64_t now_ns = 0) { return worker_.step(now_ns, jobs_); }
  // A node that was there before the job.
  void begin() {
    const JobRecord job = std::exchange(record_, {.id = "j0"});
    jobs_.take(io::MetaSnapshot{std::string(kJobKeys), io::Revision(++revision_), {}});
    step();
    record_ = job;
    show_change();
  }

  JobRecord record_{.id = "j1"};
  KnownJobs jobs_;
  NodeWorker worker_{kHere};
  uint64_t revision_ = 0;
};

TEST_F(NodeWorkerTest, StartsWhatARecordGivesToItOnce) {
  begin();
  EXPECT_EQ(step().start, (std::vector<ProcessOrder>{order(0), order(2)}));
  show_change();
  EXPECT_EQ(step().start, std::vector<ProcessOrder>{});
  replace(1, kHere);
  show_change();
  EXPECT_EQ(step().start, std::vector<ProcessOrder>{order(1)});
}

TEST_F(NodeWorkerTest, StartsNothingThatAProcessInAnotherDirectoryMayHaveStarted) {
  begin();
  EXPECT_EQ(worker_.step(0, jobs_, false).start, std::vector<ProcessOrder>{});
  replace(0, kHere);
  show_change();
  EXPECT_EQ(step().start, std::vector<ProcessOrder>{}) << "the first sight as the owner";
  replace(1, kHere);
  show_change();
  EXPECT_EQ(step().start, std::vector<ProcessOrder>{order(1)});
}

TEST_F(NodeWorkerTest, ABootedNodeStartsNothingItMayHaveStartedBefore) {
  show_all();
  EXPECT_EQ(step().start, std::vector<ProcessOrder>{});
  const NodeReport report = worker_.report(jobs_);
  ASSERT_EQ(report.processes.size(), 2u);
  EXPECT_EQ(report.processes[0].state, State::kExited);
  EXPECT_EQ(report.processes[0].failure, "its node restarted");
  EXPECT_FALSE(report.processes[0].own_failure);
  replace(0, kHere);
  show_change();
  EXPECT_EQ(step().start, std::vector<ProcessOrder>{order(0)}) << "this is new";
}

TEST_F(NodeWorkerTest, ANodeThatHasNotSeenAllRecordsStartsNothing) {
  jobs_.take(JobUpdate{{}, encode_record(record_), io::Revision(7), {"", "", ""}});
  EXPECT_EQ(step().start, std::vector<ProcessOrder>{});
  EXPECT_EQ(worker_.report(jobs_).processes.size(), 2u) << "they have exited, and others can go on";
  revision_ = 8;
  show_all();
  EXPECT_EQ(step().start, std::vector<ProcessOrder>{});
}

TEST_F(NodeWorkerTest, KillsWhatNoRecordNames) {
  begin();
  step();
  const ProcessOrder first = order(0), last = order(2);
  replace(0, kThere);
  show_change();
  EXPECT_EQ(step().kill, std::vector<ProcessOrder>{first});
  EXPECT_EQ(step().kill, std::vector<ProcessOrder>{}) << "once";
  worker_.exited(first, {"it was killed"});
  step();
  EXPECT_EQ(worker_.report(jobs_).processes.size(), 1u) << "the record has answered before";
  end_job(&record_, JobState::kFinished, "", 1);
  show_change();
  EXPECT_EQ(step().kill, std::vector<ProcessOrder>{last});
}

TEST_F(NodeWorkerTest, ReportsAnExitUntilTheRecordAnswers) {
  begin();
  step();
  const ProcessOrder first = order(0);
  worker_.exited(first, {"no such file", true});
  for (int64_t second = 0; second < 5; ++second) {
    EXPECT_TRUE(step(second * kSecond).report);
    const ProcessReport report = worker_.report(jobs_).processes[0];
    EXPECT_EQ(report.state, State::kExited);
    EXPECT_EQ(report.failure, "no such file");
    EXPECT_TRUE(report.own_failure);
  }
  worker_.hear(5 * kSecond, alive(first));
  EXPECT_EQ(worker_.report(jobs_).processes[0].state, State::kExited) << "a late word of the dead";
  replace(0, kThere);
  show_change();
  step(6 * kSecond);
  EXPECT_EQ(worker_.report(jobs_).processes.size(), 1u);
}

TEST_F(NodeWorkerTest, AFailureHasTheHighestEpochThatItsProcessHasReported) {
  begin();
  step();
  for (const uint32_t process : {0U, 2U}) {
    ProcessReport report = alive(order(process));
    for (const uint64_t epoch : {7U, 6U}) {
      report.epoch = Epoch(epoch);
      worker_.hear(0, report);
    }
  }
  worker_.exited(order(0), {"a bad line", true});
  worker_.exited(order(2), {"it was killed", false});
  EXPECT_EQ(worker_.report(jobs_).processes[0].epoch, Epoch(7));
  EXPECT_EQ(worker_.report(jobs_).processes[1].epoch, Epoch(6)) << "its counts belong to no later epoch";
}

TEST_F(NodeWorkerTest, ReportsNewsAtOnceAndAllOnceASecond) {
  begin();
  EXPECT_FALSE(step(1).report) << "the first one went when the node began";
  worker_.hear(2, alive(order(0)));
  EXPECT_TRUE(step(2).report);
  worker_.hear(3, alive(order(0)));
  const WorkerOrders quiet = step(3);
  EXPECT_FALSE(quiet.report);
  EXPECT_EQ(quiet.next_ns, 2 + kNodeReportPauseNs);
  EXPECT_TRUE(step(quiet.next_ns).report);
}

TEST_F(NodeWorkerTest, KillsAProcessWithoutASignOfLifeForTenSeconds) {
  begin();
  step();
  worker_.hear(0, alive(order(0)));
  int64_t now_ns = 0;
  while (now_ns < kProcessSilenceNs) {
    const WorkerOrders orders = step(now_ns);
    EXPECT_EQ(orders.kill, std::vector<ProcessOrder>{});
    now_ns = orders.next_ns;
  }
  EXPECT_EQ(step(now_ns).kill, std::vector<ProcessOrder>{order(0)}) << "the other one is still being started";
  worker_.exited(order(0), end_of({.exited = true, .signal = 9}, ""));
  const ProcessReport report = worker_.report(jobs_).processes[0];
  EXPECT_EQ(report.failure, "it was unresponsive for 10 s");
  EXPECT_FALSE(report.own_failure);
}

TEST_F(NodeWorkerTest, WhatAProcessSaysOfItsFailureIsTheReason) {
  begin();
  step();
  worker_.hear(0, alive(order(0)));
  ProcessReport last = alive(order(0));
  last.state = ProcessReport::State::kExited;
  last.failure = "no such column";
  worker_.hear(1, last);
  EXPECT_NE(worker_.report(jobs_).processes[0].state, ProcessReport::State::kExited) << "it is still there";
  worker_.exited(order(0), end_of({.exited = true, .code = 1}, "words of its program, no such column"));
  const ProcessReport report = worker_.report(jobs_).processes[0];
  EXPECT_EQ(report.failure, "no such column");
  EXPECT_TRUE(report.own_failure);
}

TEST_F(NodeWorkerTest, ANodeThatWasPausedItselfKillsNobody) {
  begin();
  step();
  worker_.hear(0, alive(order(0)));
  const int64_t next_ns = step(0).next_ns;
  EXPECT_EQ(step(next_ns + 60 * kSecond).kill, std::vector<ProcessOrder>{});
}

TEST(ProcessEnd, SaysWhoIsToBlame) {
  EXPECT_FALSE(end_of({.exited = true, .signal = 9}, "last words").own_failure);
  EXPECT_FALSE(end_of({.exited = true, .code = 0}, "").own_failure) << "as the fenced end";
  const ProcessEnd error = end_of({.exited = true, .code = 1}, "grep: no such file\n");
  EXPECT_TRUE(error.own_failure);
  EXPECT_EQ(error.why, "grep: no such file (exit code 1)");
  const ProcessEnd crash = end_of({.exited = true, .signal = 11}, "");
  EXPECT_TRUE(crash.own_failure);
  EXPECT_EQ(crash.why, "signal 11");
}
}  // namespace
}  // namespace rs
