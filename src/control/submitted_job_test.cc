#include "control/submitted_job.h"
#include "control/release_level.h"
#include "control/released/required_level.h"

#include <gtest/gtest.h>

#include <random>

#include "base/check.h"
#include "base/error.h"
#include "control/added_quarantine.h"
#include "control/layout.h"
#include "control/released/job_formats.h"
#include "operators/lines/grep/grep.h"
#include "plan/plan.h"

namespace rs {
namespace {
// Every verb that has something to be kept.
constexpr std::string_view kLine =
    "hydfs:a | grep -i -w science | replace the THE | replace -E 'a+' b | cut -d, -f1,3 | by json:.a[0].b | 2x ./tok | "
    "transform csv:2,1 | words | sum 2 > hydfs:out";

SubmittedJob submitted_job() {
  auto job = parse_job(kLine);
  RS_CHECK(job.ok(), "the line is right");
  job->revision.former_tables = true;  // Its verbs then have the released forms.
  auto plan =
      plan_job(*job, {{.files = {{.path = "a", .at_start = {.size = 7}}}}}, {.cores = 2, .cluster = OnCluster{"out"}});
  RS_CHECK(plan.ok(), "and can be planned");
  return {.id = "j1",
          .text = std::string(kLine),
          .key = "secret",
          .graph = std::move(plan->segments[0]),
          .inputs = {Uuid{1, 2}},
          .processes = std::move(plan->processes),
          .programs = {{"./tok", ".jobs/programs/1f", 31}},
          .outputs = {{"out", Uuid{3, 4}, 5}}};
}

SubmittedJob job_with_join() {
  const std::string line =
      "hydfs:a | parse json | join (hydfs:b | 1x ./tok | parse json) on k within 1m of t delay=2s | select k, t | "
      "window 1h on t | count > hydfs:out";
  const std::vector<ResolvedInput> inputs = {{.files = {{.path = "a"}, {.path = "a2"}}},
                                             {.files = {{.path = "b", .id = Uuid{5, 6}}}}};
  JobSpec job = parse_job(line).value();
  job.revision.number = kRevision030;  // The released formats hold no other.
  auto plan = plan_job(job, inputs, {.cores = 2, .late_rows = "late", .cluster = OnCluster{"out"}});
  RS_CHECK(plan.ok(), "the job can be planned");
  return {.id = "j1",
          .graph = std::move(plan->segments[0]),
          .inputs = {Uuid{1, 2}, Uuid{1, 3}},
          .processes = std::move(plan->processes),
          .outputs = {{"out", Uuid{3, 4}, 5}},
          .quarantine = JobOutput{.name = "late"},
          .planned_text = line};
}

TEST(SubmittedJob, OnlyTheSecondVersionsOfVerbsNeedTheNumberedFormat) {
  const auto needs = [](const std::string& stages) {
    const JobSpec spec = parse_job("hydfs:a | parse json | " + stages + " > hydfs:out").value();
    JobPlan plan = plan_job(spec, {}, {.cores = 1, .cluster = OnCluster{"out"}}).value();
    SubmittedJob job{.id = "j1",
                     .graph = std::move(plan.segments[0]),
                     .processes = std::move(plan.processes),
                     .outputs = {{"out", Uuid{3, 4}, 5}}};
    job.is_numbered = !fits_released_format(job);
    const StatusOr<SubmittedJob> read = decode_job(encode_job(job));
    EXPECT_TRUE(read.ok() && encode_job(*read) == encode_job(job)) << stages << ": " << read.status();
    return job.is_numbered;
  };
  const std::string join = " | join (hydfs:b | parse json) on k";
  EXPECT_FALSE(needs("window 1h on t offset=0s | stats arg_max(x, t)"));
  EXPECT_FALSE(needs("window 1h on t" + join));
  EXPECT_TRUE(needs("window 1h on t offset=5m | count"));
  EXPECT_TRUE(needs("window 1h on t offset=5m" + join));
  EXPECT_TRUE(needs("stats first(x)"));
  EXPECT_TRUE(needs("window 5 rows | count"));
  EXPECT_TRUE(needs("window 1h on t fill=null | count"));
  EXPECT_TRUE(needs("window 1h on t | stats string_agg(x, '-', 3)"));
}

TEST(SubmittedJob, RequiresTheLevelOfTheFirstReleaseThatRunsIt) {
  const auto level_of = [](const std::string& stages, uint32_t cluster_level) {
    JobSpec spec = parse_job("hydfs:a | " + stages + " > hydfs:out").value();
    spec.revision = revision_for_level(spec, cluster_level);
    spec.revision.former_tables = cluster_level < kLevel030 && !needs_rows(spec);
    return required_level({.graph = plan_job(spec, {}, {.cores = 1, .cluster = OnCluster{"out"}}).value().segments[0]});
  };
  for (const uint32_t level : {0U, kLevel030}) {
    EXPECT_EQ(level_of("words | count", level), 0U);
    EXPECT_EQ(level_of("parse json | stats sum(x)", level), kLevel030);
    EXPECT_EQ(level_of("parse json | stats first(x)", level), kLevel040) << "its form is a later one";
    EXPECT_EQ(level_of("parse json | limit 3", level), kLevel040) << "its verb needs a revision";
  }
  EXPECT_EQ(level_of("words | count", kLevel040 - 1), 0U) << "no release had this level";
  EXPECT_EQ(level_of("words | count", kLevel040), kLevel040);
  EXPECT_EQ(level_of("words | count", kLevel050), kLevel050);
}

TEST(SubmittedJob, OnlyAJobWithTimeIsWrittenInTheNewFormat) {
  EXPECT_FALSE(is_recent_plan(submitted_job()));
  const std::string bytes = encode_job(job_with_join());
  EXPECT_EQ(bytes.front(), 7);
  const StatusOr<SubmittedJob> read = decode_job(bytes);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(encode_job(*read), bytes);
  EXPECT_EQ(read->graph.files_of(1).at(0).id, (Uuid{5, 6}));
  EXPECT_EQ(read->graph.tasks[1].outputs[1].clock, ClockSpec{.delay_micros = 2'000'000});
  EXPECT_TRUE(read->graph.quarantines_only_late_rows);
  EXPECT_FALSE(with_quarantine(*read).graph.quarantines_only_late_rows);
}

TEST(SubmittedJob, ARescaleKeepsTheSidesOfAJoin) {
  const SubmittedJob job = with_tasks(with_tasks(job_with_join(), 1, 3, "out").value(), 2, 4, "out").value();
  size_t joins = 0;
  for (const TaskSpec& task : job.graph.tasks) {
    if (!task.name.starts_with("join.")) continue;
    ++joins;
    ASSERT_EQ(task.in.size(), 5U);
    ASSERT_EQ(task.right_from, 2U);
    for (size_t i = 0; i < task.in.size(); ++i)
      EXPECT_EQ(job.graph.tasks[job.graph.channels[task.in[i].value].from.value].kind,
                i < 2 ? TaskKind::kSource : TaskKind::kDurable);
  }
  EXPECT_EQ(joins, 4U);
}

TEST(SubmittedJob, WhatIsWrittenIsRead) {
  const std::string bytes = encode_job(submitted_job());
  const StatusOr<SubmittedJob> read = decode_job(bytes);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(encode_job(*read), bytes);
  EXPECT_EQ(read->graph.files[0].at_start.size, 7u);
  EXPECT_EQ(read->programs[0].hash, 31u);
  const Grep* first = options_of<Grep>(*read->graph.tasks[0].chain[0]);
  ASSERT_NE(first, nullptr);
  EXPECT_TRUE(first->word);
}

TEST(SubmittedJob, OnlyAQuarantineOrLimitsNeedTheThirdFormat) {
  SubmittedJob job = submitted_job();
  EXPECT_EQ(encode_job(job)[0], 1);
  job.graph.program_limits = {1, 2, 3};
  job.quarantine = JobOutput{"q", Uuid{5, 6}};
  EXPECT_EQ(encode_job(job)[0], 3);
  const SubmittedJob read = decode_job(encode_job(job)).value();
  EXPECT_EQ(read.graph.program_limits, job.graph.program_limits);
  EXPECT_EQ(read.quarantine.value().file, job.quarantine->file);
}

TEST(SubmittedJob, TheSixthFormatKeepsRecordsAndSortAndSharesOperators) {
  const JobSpec spec = parse_job("hydfs:a multiline=indent | grep x | sort > hydfs:out").value();
  JobPlan plan = plan_job(spec, {{.files = {{.path = "a"}}}}, {.cores = 3, .cluster = OnCluster{"out"}}).value();
  SubmittedJob job = submitted_job();
  job.graph = std::move(plan.segments[0]);
  job.processes = std::move(plan.processes);
  const std::string bytes = encode_job(job);
  EXPECT_EQ(bytes[0], 6);
  const SubmittedJob read = decode_job(bytes).value();
  EXPECT_EQ(encode_job(read), bytes);
  EXPECT_EQ(read.graph.source.multiline, "indent");
  EXPECT_EQ(read.graph.tasks[2].chain.at(0), read.graph.tasks[0].chain.at(0));
  EXPECT_TRUE(read.graph.tasks[3].program.value_or(ProgramSpec()).whole_input);
}

TEST(SubmittedJob, OtherConnectorsNeedTheFourthFormat) {
  auto plan =
      plan_job(parse_job("stream:a | count > stream:b").value(), {}, {.cores = 1, .cluster = OnCluster{"b"}}).value();
  SubmittedJob job{
      .id = "j1", .key = "secret", .graph = std::move(plan.segments[0]), .processes = std::move(plan.processes)};
  job.graph.source.config = "an extent";
  job.graph.tasks.back().sink->config = "an id";
  EXPECT_EQ(encode_job(job)[0], 4);
  const SubmittedJob read = decode_job(encode_job(job)).value();
  EXPECT_EQ(read.graph.source.names, std::vector<std::string>{"a"});
  EXPECT_EQ(read.graph.source.config, "an extent");
  EXPECT_TRUE(read.graph.source.endless);
  EXPECT_EQ(read.graph.tasks.back().sink->config, "an id");
  job.graph.source.connector = "of a later version";
  EXPECT_EQ(error_id(decode_job(encode_job(job)).status()), ErrorId::kJournalFormat);
}

TEST(SubmittedJob, EachRecentFeatureNeedsTheFifthFormat) {
  std::vector<SubmittedJob> jobs(6, submitted_job());
  jobs[0].environment = {{{"lib/x.py", ".jobs/programs/2e", 46, Uuid{7, 8}, true}}, "six\n", {"TOKEN"}, {"sealed"}};
  jobs[1].graph.policy.tick_ns = 5;
  jobs[2].graph.source.skip_missing = true;
  for (TaskSpec& task : jobs[3].graph.tasks)
    if (task.program) task.program->framed = true;
  jobs[4].former = {2, 1};
  jobs[4].origins = {0, kNewGroup, kNewGroup, 1};
  jobs[5] = with_quarantine(jobs[5]);
  for (const SubmittedJob& job : jobs) {
    const std::string bytes = encode_job(job);
    EXPECT_EQ(bytes[0], 5);
    const StatusOr<SubmittedJob> read = decode_job(bytes);
    ASSERT_TRUE(read.ok()) << read.status();
    EXPECT_EQ(encode_job(*read), bytes);
    EXPECT_EQ(read->environment, job.environment);
  }
}

TEST(SubmittedJob, AnExternalSinkKeepsItsTableShapeAndNeedsANewNode) {
  JobSpec spec = parse_job("hydfs:a | parse json | by k | count > postgres://db/t").value();
  spec.revision.number = kRevision030;
  auto plan = plan_job(spec, {{.files = {{.path = "a"}}}}, {.cores = 1, .cluster = OnCluster{"//db/t"}});
  ASSERT_TRUE(plan.ok()) << plan.status();
  const SubmittedJob job{.id = "j1", .graph = plan->segments[0], .inputs = {Uuid{1, 2}}, .processes = plan->processes};
  EXPECT_TRUE(has_external_formats(job));
  EXPECT_FALSE(has_external_formats(job_with_join()));
  const std::string shape = job.graph.tasks.back().sink.value().table_shape;
  EXPECT_NE(shape, "");
  EXPECT_EQ(decode_job(encode_job(job)).value().graph.tasks.back().sink.value().table_shape, shape);
}

TEST(SubmittedJob, AnotherVersionIsNamed) {
  std::string bytes = encode_job(submitted_job());
  bytes[0] = 100;
  EXPECT_EQ(error_id(decode_job(bytes).status()), ErrorId::kJournalFormat);
  EXPECT_EQ(error_id(decode_job("").status()), ErrorId::kStateDamaged);
}

TEST(SubmittedJob, AnyBytesAreRefusedOrGiveAJobThatCanRun) {
  SubmittedJob updated = submitted_job();
  updated.former = {2, 1};
  updated.origins = {0, kNewGroup, kNewGroup, 1};
  SubmittedJob shared = submitted_job();
  shared.graph.source.multiline = "indent";
  const std::vector<std::string> wholes = {encode_job(submitted_job()), encode_job(updated), encode_job(shared)};
  std::mt19937 dice(1);
  for (int round = 0; round < 5'000; ++round) {
    std::string bytes = wholes[round % 3];
    for (int changes = 0; changes < 3; ++changes) bytes[1 + dice() % (bytes.size() - 1)] = static_cast<char>(dice());
    if (const StatusOr<SubmittedJob> read = decode_job(bytes); read.ok()) {
      EXPECT_FALSE(encode_job(*read).empty());  // which checks what it writes
    }
  }
}
}  // namespace
}  // namespace rs
