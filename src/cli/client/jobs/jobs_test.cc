// The commands about jobs, against the API of a node whose jobs are made up.
#include "cli/client/jobs/jobs.h"

#include <gtest/gtest.h>

#include "cli/client/jobs/job_render.h"
#include "cli/client/shell/classic.h"
#include "cli/client/test_client.h"

namespace rs {
namespace {
class JobsCommandTest : public ClientTest {
 protected:
  FakeJobs& jobs() { return node().jobs; }
  JobInfo& add(const std::string& text) {
    JobInfo& job = jobs().add({.text = text});
    job.seconds = 2;
    job.tuples_in = 12'345;
    job.tuples_out = 6;
    job.rate = 6'172.5;
    return job;
  }
  // The lines of one log, as a node finds them.
  void log(const std::string& lines) {
    node().grep_pieces.push_back({GrepPiece::Kind::kLines, "n1", lines});
    node().grep_pieces.push_back({GrepPiece::Kind::kEnd, "", "", 1, "", 0});
  }
};

TEST_F(JobsCommandTest, StatusNamesTheJobsThatFailedLast) {
  for (int i = 0; i < 6; ++i) add("hydfs:a").state = "FAILED";
  jobs().jobs.back().name = "nightly";
  jobs().jobs.back().reason = "exit \x1b[2J\nstderr: more";
  EXPECT_EQ((*this)({"status"}), 0) << err;
  EXPECT_NE(out.find("warning: job j6 (nightly) has failed: exit \\x1b[2J\nwarning: job j5 has"), std::string::npos)
      << out;
  EXPECT_EQ(out.find("job j1"), std::string::npos);
  EXPECT_NE(out.find("more jobs have failed"), std::string::npos);
}

TEST_F(JobsCommandTest, TheListSaysWhatAJobWaitsFor) {
  EXPECT_EQ((*this)({"jobs"}), 0) << err;
  EXPECT_EQ(out, "no jobs are running, and none ended in the last week\n");
  add("hydfs:a |\n count");
  JobInfo& second = add("hydfs:b");
  second.state = "WAITING";
  second.reason = "a node with a sound disk";
  second.delivery = "at-least-once";
  EXPECT_EQ((*this)({"jobs"}), 0) << err;
  EXPECT_EQ(out,
            "JOB  STATE    DELIVERY       TIME    IN      OUT  TUPLES/S  TEXT\n"
            "j1   RUNNING  exactly-once   2.00 s  12,345  6    6.17 k    hydfs:a |  count\n"
            "j2   WAITING  at-least-once  2.00 s  12,345  6    6.17 k    hydfs:b\n"
            "j2 is waiting for a node with a sound disk\n");
  EXPECT_EQ((*this)({"jobs", "--json"}), 0);
  EXPECT_EQ(std::count(out.begin(), out.end(), '\n'), 2);
  EXPECT_EQ((*this)({"jobs", "j2"}), 0);
  EXPECT_NE(out.find("waits for   a node with a sound disk\ndelivery    at-least-once\n"), std::string::npos) << out;
  EXPECT_EQ((*this)({"jobs", "j3"}), static_cast<int>(Exit::kNotFound));
  EXPECT_NE(err.find("error[RS1400]: unknown job j3"), std::string::npos) << err;
}

TEST_F(JobsCommandTest, DrainReturnsWhenTheNodeHasNoTask) {
  add("hydfs:a");
  EXPECT_EQ((*this)({"node", "drain", "n1", "--undo"}), 0) << err;
  EXPECT_EQ(out, "n1 accepts tasks again\n");
  int asked = 0;
  jobs().on_tasks = [&] {
    if (++asked == 3) jobs().tasks.clear();
  };
  EXPECT_EQ((*this)({"node", "drain", "n1"}), 0) << err;
  EXPECT_EQ(asked, 3);
  EXPECT_TRUE(out.starts_with("n1 has no tasks")) << out;
  EXPECT_EQ((*this)({"node", "drain"}), static_cast<int>(Exit::kUsage));
}

TEST_F(JobsCommandTest, StopReturnsWhenTheJobHasEnded) {
  add("hydfs:a");
  EXPECT_EQ((*this)({"stop", "j1"}), 0) << err;
  EXPECT_EQ(out, "j1 canceled after 2.00 s; its output so far is in hydfs:.jobs/j1/output\n");
  EXPECT_EQ((*this)({"stop", "j1"}), static_cast<int>(Exit::kConflict));
  EXPECT_NE(err.find("error[RS1401]"), std::string::npos) << err;
  add("hydfs:b");
  int asked = 0;
  jobs().on_list = [&] {
    if (++asked == 3) jobs().jobs[1].state = "FINISHED";
  };
  EXPECT_EQ((*this)({"stop", "--drain", "j2"}), 0) << err;
  EXPECT_EQ(asked, 3);
  EXPECT_TRUE(out.starts_with("j2 finished: ")) << out;
  add("hydfs:c");
  jobs().on_list = [&] {
    jobs().jobs[2].state = "FAILED";
    jobs().jobs[2].reason =
        "stage \"./a.py\" failed\ntask: ./a.py (task 2 of stage 1)\n"
        "stderr: Traceback\n  File a.py: 4\nValueError: N/A\nnext: mend it";
  };
  EXPECT_EQ((*this)({"stop", "--drain", "-q", "j3"}), static_cast<int>(Exit::kJobFailed));
  EXPECT_EQ(out, "");
  EXPECT_EQ(err,
            "error[RS3300]: j3 failed: stage \"./a.py\" failed\n"
            "   task     ./a.py (task 2 of stage 1)\n"
            "   stderr   Traceback\n"
            "              File a.py: 4\n"
            "            ValueError: N/A\n"
            "   next     mend it\n"
            "   next     rainstorm logs j3\n");
  EXPECT_EQ((*this)({"jobs", "j3"}), 0) << err;
  EXPECT_NE(out.find("reason      stage \"./a.py\" failed\n"
                     "task        ./a.py (task 2 of stage 1)\n"
                     "stderr      Traceback\n"
                     "              File a.py: 4\n"
                     "            ValueError: N/A\n"
                     "next        mend it\n"),
            std::string::npos)
      << out;
}

TEST_F(JobsCommandTest, RescaleNamesAStageAndANumber) {
  add("hydfs:a");
  EXPECT_EQ((*this)({"rescale", "j1", "1", "4"}), 0) << err;
  EXPECT_EQ(out, "stage 1 of j1 will have 4 tasks once the input in flight has been written\n");
  EXPECT_EQ((*this)({"rescale", "j1", "1", "16", "2", "1"}), 0) << err;
  EXPECT_EQ(
      out,
      "stage 1 of j1 will have 16 tasks, stage 2 of j1 will have 1 task once the input in flight has been written\n");
  EXPECT_EQ(jobs().orders.back().sizes, (std::vector<std::pair<uint32_t, uint32_t>>{{1, 16}, {2, 1}}));
  EXPECT_EQ((*this)({"rescale", "j1", "1", "16", "2"}), static_cast<int>(Exit::kUsage));
  EXPECT_EQ((*this)({"rescale", "j1", "count", "4"}), static_cast<int>(Exit::kUsage));
  EXPECT_NE(err.find("`count` is not a number"), std::string::npos) << err;
}

TEST_F(JobsCommandTest, TasksAreListedAndKilledByBothNames) {
  add("hydfs:a");
  add("hydfs:b");
  const std::string head = "JOB  STAGE  TASK  NODE  PID   STATE    INCARNATION  TUPLES/S  LOG              OPERATOR\n";
  EXPECT_EQ((*this)({"tasks", "j2"}), 0) << err;
  EXPECT_EQ(out,
            head + "j2   1      1     n1    4711  running  1            100       jobs/j2/1.1.log  grep -i science\n");
  EXPECT_EQ((*this)({"shell", "-c", "list_tasks"}), 0) << err;
  EXPECT_EQ(std::count(out.begin(), out.end(), '\n'), 3);
  EXPECT_EQ((*this)({"tasks", "--json"}), 0);
  EXPECT_TRUE(out.starts_with(R"({"job":"j1","stage":1,"task":1,"node":"n1","pid":4711,"operator":"grep)")) << out;
  EXPECT_EQ((*this)({"shell", "-c", "kill_task n1 4711"}), 0) << err;
  EXPECT_EQ(out, "killed task 1 of stage 1 of j1 (grep -i science); another process takes its place\n");
  EXPECT_EQ((*this)({"tasks", "kill", "n2", "4711"}), static_cast<int>(Exit::kNotFound)) << err;
  for (const char* pid : {"x", "-1", "1", "4711x"})
    EXPECT_EQ((*this)({"tasks", "kill", "n1", "--", pid}), static_cast<int>(Exit::kUsage)) << pid;
  EXPECT_EQ((*this)({"tasks", "j1", "j2"}), static_cast<int>(Exit::kUsage));
}

TEST_F(JobsCommandTest, LogsOfAJobStandInTheOrderOfTime) {
  add("hydfs:a");
  node().grep_pieces.clear();
  log("n1:jobs/j1/1.1.log:2026-12-22T10:00:02.000Z info task ends\n"
      "n1:jobs/j1/1.1.log:check failed\n"
      "127.0.0.1:7002:jobs/j1/leader.log:2026-12-22T10:00:01.000Z info run begins\n");
  EXPECT_EQ((*this)({"logs", "j1"}), 0) << err;
  EXPECT_EQ(node().grepped.files, "jobs/j1/*.log*");
  EXPECT_EQ(out,
            "2026-12-22T10:00:01.000Z 127.0.0.1:7002 leader info run begins\n"
            "2026-12-22T10:00:02.000Z n1 1.1 info task ends\n"
            "n1 1.1 check failed\n");
  log("n1:jobs/j1/1.1.log:2026-12-22T10:00:02.000Z info b\nn1:jobs/j1/1.1.log:2026-12-22T10:00:03.000Z info c\n");
  EXPECT_EQ((*this)({"logs", "j1", "-n", "1", "--json"}), 0) << err;
  EXPECT_EQ(out, "{\"node\":\"n1\",\"file\":\"1.1.log\",\"line\":\"2026-12-22T10:00:03.000Z info c\"}\n");
  EXPECT_EQ((*this)({"logs", "j1", "--lines", "x"}), static_cast<int>(Exit::kUsage));
  EXPECT_EQ((*this)({"logs", "j7"}), static_cast<int>(Exit::kNotFound));
}

TEST_F(JobsCommandTest, LogsAreFollowedToTheEndOfTheJob) {
  add("hydfs:a");
  node().grep_pieces.clear();
  const std::string file = "n1:jobs/j1/1.1.log:2026-12-22T10:00:";
  log(file + "01.000Z old\n" + file + "02.000Z a\n");
  log(file + "02.000Z a\n" + file + "02.000Z a\n" + file + "03.000Z b\n");
  log("n1:jobs/j1/1.1.log:of a program\n" + file + "03.000Z b\n" + file + "09.000Z last\n");
  int asked = 0;
  jobs().on_list = [&] {
    if (++asked == 2) jobs().jobs[0].state = "FINISHED";
  };
  EXPECT_EQ((*this)({"logs", "-f", "-n1", "j1"}), static_cast<int>(Exit::kUsage)) << "-n takes the next word";
  EXPECT_EQ((*this)({"logs", "-f", "-n", "1", "j1"}), 0) << err;
  EXPECT_EQ(out,
            "2026-12-22T10:00:02.000Z n1 1.1 a\n2026-12-22T10:00:02.000Z n1 1.1 a\n"
            "2026-12-22T10:00:03.000Z n1 1.1 b\nn1 1.1 of a program\n2026-12-22T10:00:09.000Z n1 1.1 last\n");
  EXPECT_EQ(asked, 3);
  EXPECT_NE(node().grepped.arguments.back().find("|2026-12-22T10:00:02|[3-9]|2[1-9]|20[3-9]|"), std::string::npos)
      << "not all again";
}

TEST_F(JobsCommandTest, ANodeWhoseLogsAreMissingIsNamed) {
  add("hydfs:a");
  node().grep_pieces = {{GrepPiece::Kind::kNode, "n3", "", 0, "refused"}, {GrepPiece::Kind::kEnd, "", "", 0, "", 11}};
  EXPECT_EQ((*this)({"logs", "j1"}), static_cast<int>(Exit::kPartial)) << err;
  EXPECT_EQ(err, "n3: refused; its log lines are not shown\n");
}

TEST(JobRender, WhatIsMissingShowsAsNothing) {
  for (const char* odd : {"{}", "[]", "null", R"({"jobs":7,"tasks":"x"})"}) {
    const Json json = read_json(odd);
    EXPECT_EQ(tasks_table(json), "no task runs\n");
    EXPECT_TRUE(job_text(json).starts_with("job         \n")) << job_text(json);
    EXPECT_FALSE(has_ended(json));
  }
  const Json ended = read_json(R"({"job":"j1","state":"FINISHED","tuples_in":1,"retries":2,"duplicates_rejected":3,
      "delivery":"at-least-once","output":"o"})");
  EXPECT_EQ(job_end_line(ended),
            "j1 finished: 1 tuple in, 0 out, 0 ms, 2 task restarts, 3 repeated batches discarded, at-least-once; "
            "output: hydfs:o\n");
  EXPECT_EQ(job_end_line(ended, true),
            "j1 finished: 1 tuple in, 0 out, 0 ms, tasks started again 2, duplicates rejected 3, at-least-once; in "
            "hydfs:o\n");
}
}  // namespace
}  // namespace rs
