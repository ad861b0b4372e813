#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "engine/graph_check.h"
#include "operators/aggregate/aggregate.h"
#include "plan/plan.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
StatusOr<JobPlan> cluster_plan(std::string_view line, PlanOptions options = {.cores = 1}) {
  const auto job = parse_job(line);
  if (!job.ok()) return job.status();
  options.cluster = OnCluster{job->sink.path, options.cluster && options.cluster->classic};
  return plan_job(*job, {{.files = {{.path = "a"}}}}, options);
}

// Each process with its tasks, and how lines get from group to group.
std::string processes(std::string_view line, const PlanOptions& options = {.cores = 1}) {
  const auto plan = cluster_plan(line, options);
  if (!plan.ok()) return std::string(plan.status().message());
  EXPECT_TRUE(is_sound(plan->segments[0])) << line;
  std::string text;
  for (const std::vector<TaskId>& process : plan->processes) {
    absl::StrAppend(&text, text.empty() ? "" : " ");
    for (const TaskId task : process)
      absl::StrAppend(&text, task == process[0] ? "" : "&", plan->segments[0].tasks[task.value].name);
  }
  for (const TaskSpec& task : plan->segments[0].tasks) {
    if (!task.name.ends_with(".0")) continue;
    for (const OutputSpec& output : task.outputs) {
      constexpr const char* kNames[] = {"one", "key", "rotate", "spread"};
      absl::StrAppend(&text, "; ", kNames[static_cast<int>(output.routing)]);
    }
  }
  return text;
}

TEST(ClusterPlan, OneTaskHasItsSinkWithIt) {
  EXPECT_EQ(processes("hydfs:a | grep x > hydfs:out"), "source.0&sink.0; one");
  EXPECT_EQ(processes("hydfs:a | grep x | count > hydfs:out"), "source.0 count.0&sink.0; key; one");
}

TEST(ClusterPlan, OneSinkKeepsTheOrderOfSeveralTasks) {
  EXPECT_EQ(processes("hydfs:a | 3x grep x | replace a b > hydfs:out"), "source.0 source.1 source.2 sink.0; one");
  EXPECT_EQ(processes("hydfs:a | 2x sed s/a/b/ > hydfs:out", {.cores = 3}),
            "source.0 source.1 source.2 sed.0 sed.1 sink.0; rotate; one");
}

// So that more of them can be put beside it while the job runs.
TEST(ClusterPlan, AStageThatMayGrowHasTasksOfItsOwn) {
  EXPECT_EQ(processes("hydfs:a | 1-4x grep x > hydfs:out"), "source.0 grep.0 sink.0; rotate; one");
  EXPECT_EQ(processes("hydfs:a | 1-4x count > hydfs:out"), "source.0 count.0 sink.0; key; one");
  EXPECT_EQ(one_line(*parse_job("hydfs:a | 2-16x count > hydfs:out")), "hydfs:a | 2-16x count > hydfs:out");
  EXPECT_EQ(error_id(check_runs_here(*parse_job("file:a | 2-16x count"))), ErrorId::kBadParallel);
}

TEST(ClusterPlan, InAFolderEachTaskWritesAFileOfItsOwn) {
  EXPECT_EQ(processes("hydfs:a | 3x grep x > hydfs:out/"), "source.0&sink.0 source.1&sink.1 source.2&sink.2; one");
  EXPECT_EQ(processes("hydfs:a | 2x count > hydfs:out/", {.cores = 1}),
            "source.0 count.0&sink.0 count.1&sink.1; key; one");
  const auto plan = cluster_plan("hydfs:a | 2x count > hydfs:out/", {.cores = 1});
  ASSERT_TRUE(plan.ok());
  EXPECT_EQ(plan->segments[0].tasks[3].sink->path, "out/part-00001");
  EXPECT_EQ(plan->segments[0].tasks[4].sink->path, "out/part-00002");
}

TEST(ClusterPlan, LongInputsHaveLongSplits) {
  const auto split_bytes = [](uint64_t size) {
    const auto plan =
        plan_job(*parse_job("hydfs:a | 3x grep x > hydfs:out"),
                 {{.files = {{.path = "a", .at_start = {.size = size}}}}}, {.cores = 1, .cluster = OnCluster{"out"}});
    return plan.ok() ? plan->segments[0].policy.split_bytes : 0;
  };
  EXPECT_EQ(split_bytes(0), kSplitBytes);
  EXPECT_EQ(split_bytes(24u << 20), kSplitBytes) << "eight for each of three sources";
  EXPECT_EQ(split_bytes(48u << 20), 2 * kSplitBytes);
  EXPECT_EQ(split_bytes(uint64_t{1} << 40), 16 * kSplitBytes);
}

TEST(ClusterPlan, TheClassicCommandSpreadsBetweenAllStages) {
  const PlanOptions classic{.cores = 1, .cluster = OnCluster{.classic = true}};
  EXPECT_EQ(processes("hydfs:a | 3x grep x | 3x replace a b > hydfs:out", classic),
            "source.0 grep.0 grep.1 grep.2 replace.0&sink.0 replace.1&sink.1 replace.2&sink.2; spread; spread; one");
  EXPECT_EQ(processes("hydfs:a | 2x grep x | 2x count csv:3 > hydfs:out", classic),
            "source.0 grep.0 grep.1 count.0&sink.0 count.1&sink.1; spread; key; one");
  const auto plan = cluster_plan("hydfs:a | 2x words | 2x ./count > hydfs:out", classic);
  ASSERT_TRUE(plan.ok());
  EXPECT_EQ(plan->segments[0].tasks[1].outputs[0].routing, Routing::kHash) << "a task owns a key";
  EXPECT_TRUE(cluster_plan("hydfs:a | count > hydfs:out", classic)->segments[0].tasks[1].emit_changes)
      << "running values";
}

TEST(ClusterPlan, ProgramsRunOnceForEachEpoch) {
  const auto plan = cluster_plan("hydfs:a | ./tok > hydfs:out");
  ASSERT_TRUE(plan.ok());
  EXPECT_TRUE(plan->segments[0].tasks[1].program.has_value());
  EXPECT_EQ(error_id(cluster_plan("hydfs:a | tail -n 1 > hydfs:out").status()), ErrorId::kBeyondLine);
}

TEST(ClusterPlan, ARateIsReadInTurnAndStandsASlowSync) {
  const auto plan = cluster_plan("hydfs:a | 3x grep x > hydfs:out", {.cores = 1, .rate = 100});
  ASSERT_TRUE(plan.ok());
  EXPECT_EQ(plan->segments[0].sources.size(), 1u);
  EXPECT_EQ(plan->segments[0].window_epochs, 64u);
  EXPECT_GE(plan->segments[0].policy.live_min_ns, 20'000'000);
}

TEST(ClusterPlan, ACountNamesItsKeyItself) {
  const auto by = cluster_plan("hydfs:a | by csv:3 | count > hydfs:out");
  const auto count = cluster_plan("hydfs:a | count csv:3 > hydfs:out");
  ASSERT_TRUE(by.ok() && count.ok());
  EXPECT_EQ(options_of<AggregateSpec>(*count->segments[0].tasks[0].outputs[0].combine)->key.column, 3u);
  EXPECT_EQ(options_of<AggregateSpec>(*by->segments[0].tasks[0].outputs[0].combine)->key.column, 3u);
  const auto twice = cluster_plan("hydfs:a | by 1 | grep x | count csv:3 > hydfs:out");
  ASSERT_TRUE(twice.ok());
  EXPECT_EQ(twice->segments[0].tasks[0].chain.size(), 3u) << "the last key counts";
}
}  // namespace
}  // namespace rs
