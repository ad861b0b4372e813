// What people are told of a job that can't move.
#include "node/jobs/job_answers.h"

#include <gtest/gtest.h>

#include "api/job_diagnosis_json.h"
#include "base/time.h"
#include "node/jobs/job_host.h"

namespace rs {
namespace {
class JobAnswersTest : public testing::Test {
 protected:
  JobAnswersTest() {
    record.processes = {{node, Incarnation(1)}};
    EXPECT_TRUE(jobs.take(JobUpdate{.record = encode_record(record), .revision = io::Revision(1), .endpoints = {""}}));
  }
  // The state of the job and its reason, when its one process says this; nullopt: it has said nothing.
  std::string told(const std::optional<ProcessReport>& report) {
    Leader leader(io::Revision(1));
    if (report) leader.hear(node, {.processes = {*report}}, kSecond);
    const std::vector<ClusterNode> nodes = {{node, "n1", ClusterNode::State::kAlive}};
    const JobInfo info = jobs_answer({jobs, leader, nodes, 0}, "").jobs.at(0);
    return info.state + ": " + info.reason;
  }

  const Uuid node{1, 1};
  JobRecord record{.id = "j1", .minted = 1};
  KnownJobs jobs;
};

TEST_F(JobAnswersTest, WhatAJobWaitsForHasItsName) {
  using State = ProcessReport::State;
  ProcessReport report{.job = "j1", .incarnation = Incarnation(1), .state = State::kRunning};
  EXPECT_EQ(told(report), "RUNNING: ");
  EXPECT_EQ(told(std::nullopt), "WAITING: node n1 to start a task");
  report.waits_for_files = true;
  EXPECT_EQ(told(report), "WAITING: HyDFS to respond to a task on n1; see rainstorm status");
  report.state = State::kStarting;
  EXPECT_EQ(told(report), "WAITING: the log or the output of a task on n1 to open");
  report.failure = std::string(kServerWaitMark) + "db:5432 does not respond";
  EXPECT_EQ(told(report), "WAITING: a server: db:5432 does not respond");
  report.state = State::kExited;
  EXPECT_EQ(told(report), "WAITING: a task that exited on n1 to be replaced");
}

TEST_F(JobAnswersTest, AStartThatTakesLongIsAWarning) {
  const std::vector<ClusterNode> nodes = {{node, "n1", ClusterNode::State::kAlive}};
  const ProcessReport report{.job = "j1", .incarnation = Incarnation(1), .state = ProcessReport::State::kStarting};
  Leader leader(io::Revision(1));
  const auto why_at = [&](int64_t now_ns) {
    leader.hear(node, {.processes = {report}}, now_ns);
    leader.step({now_ns, now_ns, jobs, nodes});
    return diagnosis_json(jobs_answer({jobs, leader, nodes, 0}, "").jobs.at(0).why.value_or(JobDiagnosis()));
  };
  EXPECT_EQ(why_at(100 * kSecond)["severity"], "ok");
  EXPECT_EQ(why_at(129 * kSecond)["severity"], "ok");
  const Json overdue = why_at(145 * kSecond);
  EXPECT_EQ(overdue["cause"], "starting");
  EXPECT_EQ(overdue["severity"], "warning");
  EXPECT_EQ(overdue["text"], "The job has waited 45 s for the log or the output of a task on n1 to open.");
}

TEST_F(JobAnswersTest, ALaggingLeaderDoesNotShowAResumedJobAsFailed) {
  record.ended_wall_ns = 5;
  ASSERT_TRUE(jobs.take(JobUpdate{.record = encode_record(record), .revision = io::Revision(2), .endpoints = {""}}));
  const auto merged_state = [this](int64_t ended_wall_ns) {
    JobAnswer answer{.jobs = {{.id = "j1", .state = "FAILED", .ended_wall_ns = ended_wall_ns}}};
    merge_own_records(jobs, "j1", false, 9, &answer);
    return answer.jobs.at(0).state;
  };
  EXPECT_EQ(merged_state(5), "RUNNING");
  EXPECT_EQ(merged_state(8), "FAILED") << "it has failed again, which only the leader knows";
}

TEST_F(JobAnswersTest, AJobThatAnOlderLeaderCannotReadIsStillListed) {
  record.recent_plan = true;
  ASSERT_TRUE(jobs.take(JobUpdate{.record = encode_record(record), .revision = io::Revision(2), .endpoints = {""}}));
  JobAnswer answer;
  merge_own_records(jobs, "", true, 9, &answer);
  ASSERT_EQ(answer.jobs.size(), 1U);
  EXPECT_EQ(answer.jobs[0].state, "WAITING");
}

// `jobs`, `tasks` and `top` show the same numbers.
TEST_F(JobAnswersTest, TheRateOfAJobIsThatOfItsSources) {
  ProcessReport report{.job = "j1", .incarnation = Incarnation(1), .state = ProcessReport::State::kRunning};
  report.tasks = {{.tuples_in = 10, .state_bytes = 5}, {.task = TaskId(1), .state_bytes = 2}};
  Leader leader(io::Revision(1));
  leader.hear(node, {.processes = {report}}, kSecond);
  report.tasks[0].tuples_in += 600;
  report.tasks[0].busy_ns = kSecond;
  report.tasks[0].blocked_ns = 2 * kSecond;
  report.tasks[0].tuples_out = 30;
  report.tasks[1].busy_ns = kSecond / 2;
  leader.hear(node, {.processes = {report}}, 3 * kSecond);
  const std::vector<ClusterNode> nodes = {{node, "n1", ClusterNode::State::kAlive}};
  const JobTask task = tasks_answer({jobs, leader, nodes, 0}, "").tasks.at(0);
  EXPECT_EQ(task.rate, 300);
  EXPECT_EQ(task.rate_out, 15);
  EXPECT_EQ(task.busy, 0.75);
  EXPECT_EQ(task.blocked, 0.25) << "it was blocked while its sink worked";
  EXPECT_EQ(task.state_bytes, 7u);
  EXPECT_EQ(jobs_answer({jobs, leader, nodes, 0}, "").jobs.at(0).rate, task.rate);
}
}  // namespace
}  // namespace rs
