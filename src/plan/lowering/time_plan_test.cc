#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/graph_check.h"
#include "plan/plan.h"
#include "plan/stored/identity.h"
#include "plan/syntax/job_file.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
StatusOr<JobPlan> plan_with_time(const std::string& line, size_t files = 4, uint32_t revision = kCurrentRevision) {
  RS_ASSIGN_OR_RETURN(job, parse_job(line + " > file:out"));
  job.revision.number = revision;
  return plan_job(job, {{.files = std::vector<InputFile>(files, {.path = "/in"})}},
                  {.cores = 3, .state = true, .late_rows = "/late"});
}

// For each output that carries rows: its sender, and the rule for its watermark.
std::string watermarks_of(const std::string& line, uint32_t revision = kCurrentRevision) {
  const StatusOr<JobPlan> plan = plan_with_time(line, 4, revision);
  if (!plan.ok()) return report_of(plan.status()).message;
  RS_CHECK(is_sound(plan->segments[0]), "the plan can run");
  std::string text;
  for (const TaskSpec& task : plan->segments[0].tasks) {
    for (const OutputSpec& output : task.outputs) {
      if (!begins_group(task) || output.refused) continue;
      absl::StrAppend(&text, text.empty() ? "" : ", ", task.name.substr(0, task.name.size() - 2));
      if (output.clock) absl::StrAppend(&text, " clock ", output.clock->delay_micros / 1'000'000);
      if (output.hold_back_micros > 0) absl::StrAppend(&text, " less ", output.hold_back_micros / 1'000'000);
      if (output.awaits_open_windows) absl::StrAppend(&text, " awaits");
      if (output.carries_partitions) absl::StrAppend(&text, " carries");
      if (output.ends_with_job) absl::StrAppend(&text, " to the end");
    }
  }
  return text;
}

TEST(TimePlan, OnlyLiveInputOrADelayGivesAClock) {
  EXPECT_EQ(watermarks_of("file:a | parse json | window 1m on t | count"), "source, count");
  EXPECT_EQ(watermarks_of("file:a | parse json | window 1m on t delay=2s | count"), "source clock 2, count");
  EXPECT_EQ(watermarks_of("tail:a | parse json | window 1m on t | count"), "source clock 5, count");
  EXPECT_EQ(watermarks_of("tail:a | window 1m | count"), "source, count");
  EXPECT_EQ(watermarks_of("tail:a | parse json | join (file:b | parse json) on k within 1m of t"),
            "source clock 5, source, join");
  EXPECT_EQ(plan_with_time("file:a | parse json | window 1m on t | count")->late_rows, "");
  EXPECT_EQ(plan_with_time("tail:a | parse json | window 1m on t | count")->late_rows, "/late");
  EXPECT_GT(plan_with_time("tail:a | window 1m | count")->segments[0].policy.tick_ns, 0);
  EXPECT_FALSE(plan_with_time("tail:a | parse json | by k | count")->segments[0].has_watermarks);
}

TEST(TimePlan, InRevision0ALaterStageHoldsTheWatermarkBackOrKeepsAClock) {
  const std::string minutes = "tail:a | parse json | window 1m on t | by k | count | ";
  EXPECT_EQ(watermarks_of(minutes + "window 1h on window_start | sum count", 0), "source clock 5, count less 60, sum");
  EXPECT_EQ(watermarks_of(minutes + "grep a | set s = window_start | top 1 count | window 1h on s | count", 0),
            "source clock 5, count, top less 60, count");
  EXPECT_EQ(watermarks_of(minutes + "window 1h on (window_start + 1s) | count", 0),
            "source clock 5, count clock 5, count");
  EXPECT_EQ(watermarks_of("tail:a | ./p | parse json | window 1m on t | count", 0), "source, p clock 5, count");
}

TEST(TimePlan, ALaterStageAwaitsOpenWindowsOrGetsAClockTask) {
  const std::string minutes = "tail:a | parse json | window 1m on t | by k | count | ";
  EXPECT_EQ(watermarks_of(minutes + "window 1h on window_start | sum count"), "source clock 5, count awaits, sum");
  EXPECT_EQ(watermarks_of(minutes + "grep a | set s = window_start | top 1 count | window 1h on s | count"),
            "source clock 5, count awaits, top awaits, count");
  EXPECT_EQ(watermarks_of(minutes + "window 1h on (window_start + 1s) | count"),
            "source clock 5, count carries, clock clock 5, count");
  EXPECT_EQ(watermarks_of("tail:a | ./p | parse json | window 1m on t | count"),
            "source carries, p carries, clock clock 5, count");
}

TEST(TimePlan, AStageHoldsTheWatermarkBackForEachTimeInItsRows) {
  const std::string join =
      "tail:a | parse csv k,t | join left (tail:b | parse csv k,u) on k within 5s of (t + 5s)=u | ";
  const std::string sources = "source clock 5, source clock 5, ";
  EXPECT_EQ(watermarks_of(join + "window 1m on t | count"), sources + "join less 10, count");
  EXPECT_EQ(watermarks_of(join + "window 1m on u | count"), sources + "join, count");
  EXPECT_EQ(watermarks_of(join + "dedup k within 1m of u | window 1m on t | count"),
            sources + "join, dedup less 10 awaits, count");
  EXPECT_EQ(watermarks_of(join + "dedup k within 1m of u | window 1m on coalesce(u, t) | count"),
            sources + "join, dedup less 10 carries, clock clock 20, count");
  EXPECT_EQ(watermarks_of(join + "window 1m on t | count", kRevision040),
            sources + "join carries, clock clock 5, count");

  const std::string lead = "tail:a | parse csv k,t | set n = lead(k) over (order by t) | window 1m on t | count";
  EXPECT_EQ(watermarks_of(lead), "source clock 5, set awaits, count");
  EXPECT_EQ(watermarks_of(lead, kRevision040), "source clock 5, set carries, clock clock 5, count");
  EXPECT_NE(plan_with_time(lead)->notes.at(0).find("falls silent"), std::string::npos);
}

TEST(TimePlan, AnOperatorOnFiniteInputEndsBeforeALiveJob) {
  const std::string line =
      "tail:a | parse json | join (file:b | parse json | operator ./x | parse json | count k) on k";
  EXPECT_EQ(watermarks_of(line), "source, source, x, count, join");
  EXPECT_EQ(error_id(plan_with_time(line, 4, kRevision040).status()), ErrorId::kNeedsRetractions);
}

TEST(TimePlan, AResultAtTheEndOfTheJobHoldsTimeBack) {
  const std::string join = "file:a | parse json | join (file:b | parse json | by k | count) on k";
  EXPECT_EQ(watermarks_of(join, 2), "source, source, count to the end, join");
  EXPECT_EQ(watermarks_of(join), "source, source, count, join") << "it ends with its own input";
  EXPECT_EQ(watermarks_of("file:a | parse json | window 1m on t delay=1s | by u | count | window 1h on u | count"),
            "source clock 1, count to the end, count");
}

TEST(TimePlan, OneTaskReadsEachPartitionWithAClock) {
  const std::string stages = " | parse json | 2x where v > 1 | window 1m on t delay=1s | count";
  EXPECT_EQ(plan_with_time("file:a" + stages, 1)->source_tasks, 1U);
  EXPECT_EQ(plan_with_time("file:a" + stages, 9)->source_tasks, 3U);
  EXPECT_EQ(plan_with_time("stream:a" + stages, 0)->source_tasks, 1U);
  EXPECT_EQ(watermarks_of("file:a" + stages), "source clock 1, count");
  EXPECT_EQ(plan_with_time("file:a | parse json | window 1m on t | count", 1)->source_tasks, 3U);
}

TEST(TimePlan, WhatCannotBeExactIsRefusedByName) {
  for (const char* line : {"tail:a | parse json | by t | count | window 1m on t | count",
                           "tail:a | parse json | by k | count | join (file:b | parse json) on k",
                           "tail:a | parse json | by k, t | count | dedup k within 1m of t",
                           "file:a | parse json | join left (tail:b | parse json) on k"})
    EXPECT_EQ(error_id(plan_with_time(line).status()), ErrorId::kNeedsRetractions) << line;
  EXPECT_TRUE(plan_with_time("tail:a | parse json | join left (file:b | parse json) on k").ok());
  EXPECT_TRUE(plan_with_time("tail:a | parse json | join left (file:b | parse json | by k | count) on k").ok());
  for (const char* line :
       {"file:a | window 1m", "file:a | expire 1m | grep x | count", "file:a | window 1m | ./p | count",
        "file:a | window 1m | window 2m | count", "file:a | window 1m | sort | count",
        "file:a | parse json | join (file:b | parse json | expire 1m) on k",
        "file:a | parse json | by k | join (file:b | parse json) on k"})
    EXPECT_EQ(error_id(plan_with_time(line).status()), ErrorId::kIgnoredStage) << line;
}

TEST(TimePlan, TheStagesOfASecondInputStandBeforeItsJoin) {
  const StatusOr<JobSpec> job =
      parse_job("file:a | grep x | join left (csv:b separator=tab | cat | join json:c on j) as b on k | join - on i");
  ASSERT_TRUE(job.ok()) << job.status();
  std::string order;
  for (const StageSpec& stage : job->stages)
    absl::StrAppend(&order, stage.argv[0], stage.input, stage.other_input, " ");
  EXPECT_EQ(order, "grep00 cat10 join12 join01 join03 ");
  EXPECT_EQ(job->stages[3].argv[1], "left as b on k");
  EXPECT_EQ(job->joined[0].options.at("separator"), "tab");
  EXPECT_TRUE(job->joined[2].is_stdin());
  for (const char* line : {"join - on k", "file:a | join on k", "file:a | join (cat) on k", "file:a | join () on k",
                           "file:a | join (file:b > file:c) on k", "file:a | join (file:b on k",
                           "file:a | join stream:s on k > stream:s", "file:a | operator --delay 1s ./p"})
    EXPECT_FALSE(parse_job(line).ok()) << line;
}

std::string random_pipeline(std::mt19937& random, size_t* joins) {
  const auto pick = [&](std::initializer_list<const char*> words) { return words.begin()[random() % words.size()]; };
  std::string line =
      pick({"file:a", "json:'on (1).jsonl'", "csv:b*.csv separator=';'", "file:a file:'b | c'", "stream:s"});
  for (size_t stages = random() % 4; stages > 0; --stages) {
    if (random() % 3 == 0) {
      ++*joins;
      absl::StrAppend(&line, " | join ", pick({"(", "left (", " ( "}), random_pipeline(random, joins), ") on a=b");
    } else {
      absl::StrAppend(&line, " | ",
                      pick({"grep ')'", "2x ./p 'it'\\''s'", "where (a > 1 or b = \")\")", "window 1m on (t)",
                            "operator --rows --event-time 'a b' --idle=off ./o", "set c = a || b"}));
    }
  }
  return line;
}

TEST(TimePlan, RandomJobsSurviveBeingWrittenDown) {
  std::mt19937 random(30);
  const auto identity = [](JobSpec job) {
    fix_parallelism(nullptr, 2, &job);
    return identity_of(job, "/");
  };
  for (int round = 0; round < 500; ++round) {
    size_t joins = 0;
    const std::string line = random_pipeline(random, &joins);
    const StatusOr<JobSpec> job = parse_job(line);
    ASSERT_EQ(job.ok(), joins < kMaxInputs) << line << job.status();
    parse_job(line.substr(0, random() % line.size())).IgnoreError();  // A prefix may be refused, but must not abort.
    if (!job.ok()) continue;
    EXPECT_EQ(identity(parse_job(one_line(*job)).value()), identity(*job)) << line;
    EXPECT_EQ(parse_identity(identity(*job).text()).value(), identity(*job)) << line;
    const JobFile file = parse_job_file("job.yaml", job_file_text(*job, {}).value());
    ASSERT_TRUE(file.faults.empty()) << line << file.faults[0];
    EXPECT_EQ(identity(file.job), identity(*job)) << line;
  }
}
}  // namespace
}  // namespace rs
