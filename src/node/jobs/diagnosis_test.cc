#include "node/jobs/diagnosis.h"

#include <gtest/gtest.h>

#include "engine/task/key_sampler.h"
#include "format/text/utf8_bytes.h"
#include "rows/program/lookup_table.h"

namespace rs {
namespace {
// An endless job with a source, three tasks of a program, and a count. It starts out with a backlog and nothing busy.
class DiagnosisTest : public testing::Test {
 protected:
  JobDiagnosis why() const { return diagnose({job, wait, tasks}); }
  TaskSymptoms& pacer() { return tasks[0].symptoms; }

  JobInfo job{.id = "j7", .state = "RUNNING", .endless = true};
  std::optional<JobWait> wait;
  std::vector<TaskCondition> tasks = {{.stage = 0, .operation = "read", .symptoms = {.is_pacer = true}},
                                      {1, 1, "3x ./p"},
                                      {1, 2, "3x ./p"},
                                      {1, 3, "3x ./p"},
                                      {2, 1, "count"}};
};

TEST_F(DiagnosisTest, ABusyProgramIsNoBottleneckWhileTheJobKeepsUp) {
  for (size_t task = 1; task <= 3; ++task) tasks[task].busy = 0.99;
  pacer() = {.is_pacer = true, .limit = IntakeLimit::kInput, .delay_ms = 200};
  EXPECT_EQ(why(), (JobDiagnosis{JobCause::kKeepingUp, "The job keeps up with its input."}));
  pacer() = {.is_pacer = true, .limit = IntakeLimit::kRate, .delay_ms = 200, .rate_limit = 1'500'000};
  EXPECT_EQ(why().text, "Stage 0 (read) is held to the job's rate limit of 1500000 lines per second.");
  pacer().delay_ms = 5'000;
  EXPECT_EQ(why(), (JobDiagnosis{JobCause::kSlowStage,
                                 "Stage 1 (./p) limits the job: the busiest of its 3 tasks is busy 99 % of the time.",
                                 "give it more tasks: rainstorm rescale j7 1 6", 1, true}));
}

TEST_F(DiagnosisTest, TheAdviceStaysWithinTheRangeOfAnAutoscaledStage) {
  tasks[1].busy = 1;
  tasks[1].most_tasks = 4;
  EXPECT_EQ(why().next, "give it more tasks: rainstorm rescale j7 1 4");
  tasks[1].most_tasks = 3;
  EXPECT_EQ(why().next, "allow it more tasks: widen its range with rainstorm update j7 'JOB TEXT'");
}

TEST_F(DiagnosisTest, ALongStageIsNamedByItsFirstSteps) {
  tasks[4].busy = 1;
  tasks[4].operation = "1-2x ./geoip | parse logfmt | by path | window 2s on time delay=1s";
  EXPECT_TRUE(why().text.starts_with("Stage 2 (./geoip | parse logfmt | by path | ...) limits")) << why().text;
}

TEST_F(DiagnosisTest, NoInputNeedsAnIdleJobWithoutABacklog) {
  pacer() = {.is_pacer = true, .limit = IntakeLimit::kInput, .quiet_ms = 600'000};
  EXPECT_EQ(why().text, "Stage 0 (read) has had no input for 10 min.");
  tasks[4].busy = 1;
  EXPECT_EQ(why().stage, 2u) << "a later stage still works on what was read";
  tasks[4].busy = 0;
  job.lag_bytes = uint64_t{1} << 30;
  EXPECT_NE(why().cause, JobCause::kNoInput);
}

TEST_F(DiagnosisTest, AKeyIsHotOnlyIfItsTaskIsBusierThanTheOthers) {
  tasks[2].busy = 1;
  tasks[2].symptoms = {.top_key = "a\tb\n\xff", .top_key_percent = 90};
  tasks[1].busy = 0.2;
  EXPECT_EQ(why().text,
            R"(Stage 1 (./p) limits the job: the hot key "a\tb\x0a\xff" is 90 % of the input of task 2, which is )"
            "busy 100 % of the time while the others average 10 %.");
  EXPECT_EQ(why().subject, "a\tb\n\xff");
  tasks[1].busy = tasks[3].busy = 0.9;
  EXPECT_EQ(why().cause, JobCause::kSlowStage) << "each task has a key of its own";
  tasks[1].busy = tasks[3].busy = 0.1;
  tasks[2].symptoms.top_key_percent = 5;
  EXPECT_EQ(why().cause, JobCause::kSlowStage) << "no single key explains the skew";
  tasks[2].busy = 0;
  tasks[4].busy = 1;
  tasks[4].symptoms = {.top_key = "\u00f6\u009b", .top_key_percent = 95};
  EXPECT_EQ(why().text,
            "Stage 2 (count) limits the job: the hot key \"\u00f6\\xc2\\x9b\" is 95 % of the input of task 1, which is "
            "busy 100 % of the time.");
}

TEST_F(DiagnosisTest, BackpressurePointsAtTheNextStageOrTheOutput) {
  EXPECT_EQ(why().cause, JobCause::kKeepingUp);
  tasks[0].receivers = {2, 1};
  tasks[0].blocked = 0.9;
  tasks[1].busy = 0.4;
  EXPECT_EQ(std::pair(why().cause, *why().stage), std::pair(JobCause::kSlowStage, 1u));
  tasks[4].blocked = 0.8;
  EXPECT_EQ(why().text, "Stage 2 (count) limits the job: it is waiting for its results to be written.");
}

TEST_F(DiagnosisTest, TheSinkThatHoldsTheOthersBackIsNamed) {
  tasks.push_back({.stage = 3, .operation = "> slow", .writes_output = true, .pending_ms = 9'000});
  EXPECT_EQ(why().cause, JobCause::kKeepingUp);
  tasks.push_back({.stage = 4, .operation = "> fast", .writes_output = true, .pending_ms = 10});
  EXPECT_EQ(why().text,
            "Stage 3 (> slow) holds the job back: its results have waited 9 s to be written, and the other sinks wait "
            "for it.");
}

TEST_F(DiagnosisTest, AJobThatKeepsUpNamesItsLateRows) {
  pacer() = {.is_pacer = true, .limit = IntakeLimit::kInput};
  job.event_time = {.late_rows = 3};
  EXPECT_EQ(why().text,
            "The job keeps up with its input. 3 rows have been dropped as late, because the input was out of order or "
            "paused.");
  EXPECT_EQ(why().next, "raise delay= or idle= on the window or join");
}

TEST_F(DiagnosisTest, AStallWithoutABusyStageIsRetriesOrStorage) {
  pacer().delay_ms = 8'000;
  EXPECT_EQ(why().cause, JobCause::kSlowStorage);
  tasks[3].symptoms.retried = true;
  EXPECT_EQ(why().text, "Stage 1 (./p) limits the job: its program keeps failing and is retried.");
  tasks[4].busy = 1;
  EXPECT_EQ(why().stage, 2u) << "an occasional retry does not hide a saturated stage";
}

TEST_F(DiagnosisTest, APartitionIsBlamedOnlyIfOthersAreAhead) {
  job.event_time = {.watermark_micros = 1'000'000, .partition = "web1:a.log", .partition_state = "waiting"};
  pacer() = {.is_pacer = true,
             .limit = IntakeLimit::kInput,
             .quiet_ms = 9'000,
             .watermark_age_ms = 9'000,
             .highest_watermark = 3'000'000};
  EXPECT_EQ(why().cause, JobCause::kNoInput) << "all partitions fell silent together";
  pacer().quiet_ms = 0;
  EXPECT_EQ(why().text,
            "Partition web1:a.log of stage 0 (read) has held the watermark for 9 s, because it has no newer rows; "
            "others are 2 s ahead.");
  pacer().highest_watermark = 1'000'000;
  EXPECT_EQ(why().cause, JobCause::kKeepingUp);
  job.event_time->partition_state = "disconnected";
  EXPECT_EQ(why().next, "restart its shipper");
}

TEST_F(DiagnosisTest, AWaitAndAnEndComeBeforeAllMeasurements) {
  tasks[1].busy = 1;
  wait = {JobCause::kFullDisk, "space on the disk of n2 (97 % full)", 2, "n2"};
  EXPECT_EQ(why().text, "Stage 2 (count) is waiting for space on the disk of n2 (97 % full).");
  job.state = "FAILED";
  job.reason = "./p exited with 1\ntask: grep ' of stage 9' (task 2 of stage 1), which failed once\nstderr: of stage 4";
  EXPECT_EQ(why().text, "The job has failed in stage 1 (./p): ./p exited with 1 (of stage 4).");
  EXPECT_EQ(stage_in_reason("lost\ntask: process 3"), std::nullopt);
}

TEST_F(DiagnosisTest, AnyFactsGiveOneShortLineOfText) {
  uint64_t state = 1;
  const auto below = [&state](uint64_t bound) {
    state = state * 6364136223846793005 + 1442695040888963407;
    return (state >> 33) % bound;
  };
  const auto bytes = [&] {
    std::string text(1 + below(below(2) == 0 ? 4 : 500), ' ');
    for (char& c : text) c = static_cast<char>(below(256));
    return text;
  };
  for (int round = 0; round < 3000; ++round) {
    tasks.resize(below(6));
    for (TaskCondition& task : tasks) {
      task = {static_cast<uint32_t>(below(3)), 1, bytes(), below(9) > 0};
      task.busy = static_cast<double>(below(11)) / 10;
      task.blocked = static_cast<double>(below(4)) / 10;
      task.symptoms = {below(2) == 0, static_cast<IntakeLimit>(below(3)), below(6000), below(4000), 0.5, below(9000)};
      task.symptoms.highest_watermark = below(2) == 0 ? kNoWatermark : kEndOfTime;
      task.symptoms.top_key = bytes();
      task.symptoms.top_key_percent = static_cast<uint32_t>(below(101));
    }
    job.event_time = {.partition = bytes(), .partition_state = below(2) == 0 ? "waiting" : "reading"};
    wait = below(5) == 0 ? std::optional(JobWait{JobCause::kRetries, bytes(), 1}) : std::nullopt;
    const std::string text = why().text;
    ASSERT_TRUE(is_utf8(text) && text.size() < 600) << round << ": " << text;
    ASSERT_TRUE(std::ranges::none_of(text, [](unsigned char c) { return c < ' '; })) << round;
  }
}

TEST(JoinKeyText, ShowsWhatTheJoinEncodes) {
  std::string key;
  for (const char* value : {"bob", "-12", "1.50", "2026-01-31T12:00:05Z"})
    ASSERT_TRUE(rows::put_lookup_key(rows::Value::of_text(value), &key));
  EXPECT_EQ(join_key_text(key), "bob, -12, 1.5, 2026-01-31T12:00:05.000Z");
  EXPECT_EQ(join_key_text(key.substr(0, 8)), "bob, ...");
  EXPECT_EQ(join_key_text(""), "null");
}
}  // namespace
}  // namespace rs
