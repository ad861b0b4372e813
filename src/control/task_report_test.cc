#include "control/task_report.h"

#include <gtest/gtest.h>

#include "base/time.h"
#include "plan/plan.h"
#include "plan/syntax/parse_job.h"

namespace rs {
namespace {
SubmittedJob job_to_report(std::string_view line) {
  const ResolvedInput input{.files = {{.path = "a", .at_start = {.size = 7}}, {.path = "b"}}};
  JobPlan plan = plan_job(parse_job(line).value(), {input}, {.cores = 1, .cluster = OnCluster{"out"}}).value();
  return {.id = "j1", .graph = std::move(plan.segments[0]), .processes = std::move(plan.processes)};
}

TEST(TaskReportTest, DescribesTheStageAndWhereItsOutputGoes) {
  const SubmittedJob job = job_to_report("hydfs:a | words | 3x count");
  const ProcessReport source = describe_process(job, ProcessId(0));
  EXPECT_TRUE(source.metrics->input.ends_with(":a and 1 more")) << source.metrics->input;
  EXPECT_FALSE(source.metrics->rescalable);
  EXPECT_EQ(source.metrics->outputs, (std::vector<OutputFacts>{{.stage = 1, .routing = Routing::kHash}}));
  const ProcessReport second = describe_process(job, ProcessId(source.metrics->stage_tasks + 1));
  EXPECT_EQ(std::tie(second.stage, second.number, second.metrics->stage_tasks), std::tuple(1u, 2u, 3u));
  EXPECT_TRUE(second.metrics->rescalable);
}

TEST(TaskReportTest, WorkLeavesOutWhatEarlierIncarnationsCounted) {
  ProcessReport report = describe_process(job_to_report("hydfs:a | words | 3x count"), ProcessId(0));
  TaskCounters counters;
  counters.outputs = std::vector<OutputCounters>(1);
  counters.outputs[0].bytes.set(9);
  counters.tuples_in.set(100);
  counters.tuples_before.set(70);
  counters.commits.pending_wall_ns.set(5 * kSecond);
  add_counters(TaskId(0), counters, 1, 7 * kSecond, &report);
  EXPECT_EQ(report.tasks.at(0).tuples_in, 100u);
  EXPECT_EQ(report.metrics->work, (WorkCounts{.tuples_in = 30, .bytes_out = 9}));
  EXPECT_EQ(report.metrics->pending_ns, 2 * kSecond);
}
}  // namespace
}  // namespace rs
