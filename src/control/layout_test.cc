#include "control/layout.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "plan/plan.h"
#include "plan/syntax/parse_job.h"

namespace rs {
namespace {
SubmittedJob planned(std::string_view line, OnCluster options = {}) {
  if (options.output.empty()) options.output = "out";
  StatusOr<JobPlan> plan = plan_job(parse_job(line).value(), {{.files = {{.path = "a", .at_start = {.size = 7}}}}},
                                    {.cores = 1, .cluster = options});
  return {.id = "j1",
          .classic = options.classic,
          .graph = std::move(plan.value().segments[0]),
          .inputs = {Uuid{1, 2}},
          .processes = std::move(plan.value().processes),
          .outputs = {{"out", Uuid{3, 4}, 5}}};
}

StatusOr<SubmittedJob> resized(const SubmittedJob& job, uint32_t stage, uint32_t tasks) {
  return with_tasks(job, stage, tasks, "out");
}

// Who runs where, who sends to whom and how, and which file each sink writes.
std::string wiring(const SubmittedJob& job) {
  std::string all;
  for (const std::vector<TaskId>& process : job.processes) {
    for (const TaskId id : process) {
      const TaskSpec& task = job.graph.tasks[id.value];
      absl::StrAppend(&all, " ", task.name, " ", task.sink ? task.sink->path : "");
      for (const OutputSpec& output : task.outputs)
        for (const ChannelId channel : output.channels)
          absl::StrAppend(&all, " ", static_cast<int>(output.routing), ">", job.graph.channels[channel.value].to.value);
    }
    all += "\n";
  }
  return all;
}

std::string names(const SubmittedJob& job) {  // by process
  std::string all;
  for (const std::vector<TaskId>& process : job.processes)
    for (const TaskId task : process)
      absl::StrAppend(&all, task != process[0] ? "&" : all.empty() ? "" : " ", job.graph.tasks[task.value].name);
  return all;
}

constexpr std::string_view kTopCounts = "hydfs:a | 2x grep x | 3x count | top 3 > hydfs:out";

TEST(Layout, AStageGetsAnotherNumberOfTasksAndAllElseStays) {
  const SubmittedJob job = planned(kTopCounts);
  EXPECT_EQ(names(job), "source.0 source.1 count.0 count.1 count.2 top.0&sink.0");
  const StatusOr<SubmittedJob> wide = resized(job, 1, 5);
  ASSERT_TRUE(wide.ok()) << wide.status();
  EXPECT_EQ(names(*wide), "source.0 source.1 count.0 count.1 count.2 count.3 count.4 top.0&sink.0");
  EXPECT_EQ(wide->graph.tasks[0].outputs[0].channels.size(), 5u);
  EXPECT_EQ(wide->graph.tasks[7].in.size(), 5u);
  StatusOr<SubmittedJob> back = resized(*wide, 1, 3);
  ASSERT_TRUE(back.ok());
  EXPECT_EQ(back->former, (std::vector<uint32_t>{2, 5, 1, 1}));
  back->former.clear();
  EXPECT_EQ(encode_job(*back), encode_job(job)) << "it is the first layout again";
}

TEST(Layout, ALastTaskComesWithItsSink) {
  const StatusOr<SubmittedJob> wide = resized(planned("hydfs:a | 1x count > hydfs:out", {.classic = true}), 1, 3);
  ASSERT_TRUE(wide.ok()) << wide.status();
  EXPECT_EQ(names(*wide), "source.0 count.0&sink.0 count.1&sink.1 count.2&sink.2");
  EXPECT_EQ(wide->graph.tasks[5].in.size(), 1u);
}

TEST(Layout, OneTaskGrowsIntoWhatThePlannerMakesOfSixteen) {
  for (const OnCluster& options :
       {OnCluster{.output = "out"}, OnCluster{.output = "out/"}, OnCluster{.output = "out", .classic = true}}) {
    for (const char* before :
         {"2x grep x", "2x by 1 | 3x grep x", "2x words", "2x by 1 | 2x count", "2x by 1 | 2x ./tool"}) {
      for (const char* rest : {"grep y", "./tool", "count", "grep y | 2x count"}) {
        const std::string head = absl::StrCat("hydfs:a | ", before, " | ");
        const SubmittedJob one = planned(absl::StrCat(head, "1x ", rest), options);
        const SubmittedJob sixteen = planned(absl::StrCat(head, "16x ", rest), options);
        const std::vector<uint32_t> sizes = group_sizes(sixteen.graph);
        const auto stage = static_cast<uint32_t>(std::find(sizes.begin(), sizes.end(), 16) - sizes.begin());
        EXPECT_EQ(wiring(with_tasks(one, stage, 16, options.output).value()), wiring(sixteen)) << head << rest;
      }
    }
  }
}

TEST(Layout, GrowsOnlyAsFarAsTheNodesCanStartIt) {
  const SubmittedJob job = planned("hydfs:a | 1x grep x | 2x grep y | 2x count");
  const SubmittedJob wide = resized(job, 1, 60).value(), wider = resized(job, 1, 61).value();
  EXPECT_TRUE(check_layout_size(wide, job, 1).ok());
  EXPECT_EQ(error_id(check_layout_size(wider, job, 1)), ErrorId::kBadParallel);
  EXPECT_TRUE(check_layout_size(wider, job, 2).ok());
  EXPECT_FALSE(check_layout_size(resized(wide, 2, 60).value(), job, 2).ok()) << "3,600 channels";
  EXPECT_FALSE(check_layout_size(resized(job, 1, 1024).value(), job, 100).ok());
  EXPECT_TRUE(check_layout_size(wider, resized(job, 1, 100).value(), 1).ok()) << "a job can always shrink";
}

TEST(Layout, KnowsWhereAStageKeptItsStateBefore) {
  const StatusOr<SubmittedJob> wide = resized(planned(kTopCounts), 1, 5);
  ASSERT_TRUE(wide.ok());
  const StatusOr<SubmittedJob> read = decode_job(encode_job(*wide));
  ASSERT_TRUE(read.ok());
  const FormerStage former = former_stage(*read, TaskId(6), Epoch(9));  // count.4
  EXPECT_EQ(former.last, Epoch(9));
  EXPECT_EQ(former.logs, (std::vector<TaskId>{TaskId(9 + 2), TaskId(9 + 3), TaskId(9 + 4)}));
  EXPECT_EQ(former.number, 4u);
  EXPECT_EQ(former.tasks, 5u);
  EXPECT_TRUE(former_stage(*read, TaskId(6), Epoch(0)).logs.empty()) << "nothing was taken in before";
}

TEST(Layout, SomeStagesCannotChange) {
  const SubmittedJob job = planned(kTopCounts);
  for (const auto& [stage, tasks] : {std::pair(0u, 2u), {1u, 0u}, {1u, 1025u}, {2u, 2u}, {3u, 2u}})
    EXPECT_EQ(error_id(resized(job, stage, tasks).status()), ErrorId::kBadParallel) << stage << " " << tasks;
  const SubmittedJob in_order = planned("hydfs:a | 1x count | 2x grep x > hydfs:out");
  EXPECT_TRUE(resized(in_order, 1, 2).ok());
  EXPECT_EQ(error_id(resized(in_order, 3, 2).status()), ErrorId::kBadParallel) << "one sink keeps the order";
}
}  // namespace
}  // namespace rs
