#include "node/jobs/node_question.h"

#include <gtest/gtest.h>

namespace rs {
namespace {
// Who asks another node than the leader gets the same answer.
TEST(NodeQuestionTest, AnAnswerArrivesWhole) {
  const JobInfo job{"j7",
                    "hydfs:a | count",
                    "FAILED",
                    "why",
                    "exactly-once",
                    "out",
                    1,
                    2,
                    3,
                    4.5,
                    6,
                    7,
                    8,
                    9,
                    10,
                    11,
                    12,
                    14,
                    13.5,
                    "stream",
                    true,
                    15,
                    16,
                    "",
                    true,
                    17,
                    true,
                    JobTime{-5, "a.log", "idle", 6, 7}};
  const JobTask task{"j7", 1, 2, "n3", 4, "count", "jobs/j7/count.0.log", "running", 5, 6.5, 7.5, 0.5, 0.25, 8, 9};
  NodeAnswer read;
  ASSERT_TRUE(decode(encode(NodeAnswer{.id = 8, .trouble = "none", .answer = {{job}, {task}}}), &read));
  EXPECT_EQ(read.id, 8U);
  EXPECT_EQ(read.trouble, "none");
  ASSERT_EQ(read.answer.jobs.size(), 1U);
  const auto& [id, text, state, reason, delivery, output, begin, submitted, ended, seconds, in, out, bytes, total,
               tasks, restarts, duplicates, missing, rate, sink, endless, lag, expiring, name, partial, resumable,
               changing, time, why, submitter, sql, failed_update, plan_file, wal_bytes, facts, parts] =
      read.answer.jobs[0];  // a field that is added is missed here
  EXPECT_EQ(std::tie(id, text, state, reason, delivery, output),
            std::tie(job.id, job.text, job.state, job.reason, job.delivery, job.output));
  EXPECT_EQ(std::tie(begin, submitted, ended, seconds),
            std::tie(job.output_begin, job.submitted_wall_ns, job.ended_wall_ns, job.seconds));
  EXPECT_EQ(std::tie(in, out, bytes, total, tasks, restarts, duplicates, rate),
            std::tie(job.tuples_in, job.tuples_out, job.bytes_in, job.bytes_total, job.tasks, job.restarts,
                     job.duplicates_rejected, job.rate));
  EXPECT_EQ(std::tie(missing, sink, endless, lag, expiring),
            std::tie(job.missing_numbers, job.sink, job.endless, job.lag_bytes, job.expiring_bytes));
  EXPECT_EQ(std::tie(partial, resumable, changing), std::tie(job.partial, job.resumable_until_wall_ns, job.changing));
  EXPECT_EQ(submitter + failed_update + plan_file, "") << "the node that was asked adds it";
  EXPECT_FALSE(facts.has_value()) << "the node that was asked adds them";
  ASSERT_TRUE(time.has_value());
  EXPECT_EQ(std::tie(time->watermark_micros, time->partition, time->partition_state, time->late_rows, time->ahead_rows),
            std::tuple(-5, "a.log", "idle", 6u, 7u));
  EXPECT_EQ(name, "") << "the node that asked adds it";
  ASSERT_EQ(read.answer.tasks.size(), 1U);
  const auto& [of, stage, number, node, pid, operation, log, runs, incarnation, pace, pace_out, busy, blocked, keys,
               kept, address] = read.answer.tasks[0];
  EXPECT_EQ(std::tie(of, stage, number, node, pid), std::tie(task.job, task.stage, task.task, task.node, task.pid));
  EXPECT_EQ(std::tie(operation, log, runs, incarnation, pace),
            std::tie(task.operation, task.log, task.state, task.incarnation, task.rate));
  EXPECT_EQ(std::tie(pace_out, busy, blocked, keys, kept),
            std::tie(task.rate_out, task.busy, task.blocked, task.state_keys, task.state_bytes));
}

TEST(NodeQuestionTest, LaterFormatsHaveTheKeptLogAndTheParts) {
  NodeAnswer sent, read;
  sent.answer.jobs.emplace_back().wal_bytes = 5;
  ASSERT_TRUE(decode(encode(sent), &read));
  EXPECT_EQ(read.answer.jobs.at(0).wal_bytes, 5U);
  sent.answer.jobs[0].parts = {{.name = "totals"}};
  read = {};
  ASSERT_TRUE(decode(encode(sent), &read));
  EXPECT_EQ(read.answer.jobs.at(0).parts.at(0).name, "totals");
}

TEST(NodeQuestionTest, MetricsNeedTheSixthFormat) {
  NodeQuestion question;
  ASSERT_TRUE(decode(encode(NodeQuestion{.kind = NodeQuestion::Kind::kMetrics, .after_second = 99}), &question));
  EXPECT_EQ(question.after_second, 99);
  NodeAnswer answer{
      .answer = {.jobs = {{.why = JobDiagnosis{.text = "A key is hot."}}}, .tasks = {{.address = "unix:/t"}}}};
  answer.answer.metrics = {.stages = {{.quarantined_rows = 3}}, .history = {{.second = 5, .stages = {{.busy = 0.5}}}}};
  NodeAnswer read;
  ASSERT_TRUE(decode(encode(answer), &read));
  EXPECT_EQ(read.answer.jobs.at(0).why, answer.answer.jobs[0].why);
  EXPECT_EQ(read.answer.tasks.at(0).address, "unix:/t");
  EXPECT_EQ(read.answer.metrics.value().stages.at(0).quarantined_rows, 3u);
  EXPECT_EQ(read.answer.metrics.value().history.at(0).stages.at(0).busy, 0.5);
  drop_metrics(&answer);
  EXPECT_EQ(encode(answer).front(), 1);
}

TEST(NodeQuestionTest, AnOlderNodeGetsAnAnswerInItsOwnFormat) {
  NodeAnswer answer{.answer = {.jobs = {{.partial = true}, {.resumable_until_wall_ns = 1}, {.changing = true}}}};
  EXPECT_EQ(encode(answer).front(), 4);
  drop_recent_fields(&answer);
  EXPECT_EQ(encode(answer).front(), 1);
}
}  // namespace
}  // namespace rs
