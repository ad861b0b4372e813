#include "node/jobs/updated_plan.h"

#include <gtest/gtest.h>

#include "base/check.h"
#include "base/error.h"
#include "control/added_quarantine.h"
#include "control/layout.h"
#include "control/released/job_formats.h"
#include "plan/plan.h"

namespace rs {
namespace {
using Sizes = std::vector<uint32_t>;

struct Stored {
  SubmittedJob job;
  JobRecord record;
};

// A job as a released version stores it.
Stored submitted(const std::string& line, PlanOptions options = {.cores = 2}) {
  const StatusOr<JobSpec> parsed = parse_job(line);
  RS_CHECK(parsed.ok(), "the test's job parses");
  options.cluster = OnCluster{parsed->sink.path};
  JobPlan plan = plan_job(*parsed, {{.files = {{.path = "a", .at_start = {.size = 7}}}}}, options).value();
  Stored stored{{.id = "j1", .text = line, .key = "key"}, {.id = "j1"}};
  stored.job.graph = std::move(plan.segments[0]);
  stored.job.inputs = {Uuid{1, 2}};
  stored.job.processes = std::move(plan.processes);
  for (const TaskSpec& task : stored.job.graph.tasks)
    if (task.sink &&
        output_of(stored.job, TaskId(static_cast<uint32_t>(&task - stored.job.graph.tasks.data()))) == nullptr)
      stored.job.outputs.push_back({task.sink->path, Uuid{3, 4}});
  stored.record.output = options.cluster->output;
  stored.job = decode_job(encode_job(stored.job)).value();
  RS_CHECK(!has_update_features(stored.job), "the job uses no recent feature");
  return stored;
}

UpdatedPlan updated(const Stored& stored, const JobRequest& request) {
  StatusOr<UpdatedPlan> plan =
      plan_cluster_update(stored.job, stored.record, request, read_requested_job(request).value(), {.nodes = 3});
  RS_CHECK(plan.ok(), "the test's update is accepted");
  plan->job = decode_job(encode_job(plan->job)).value();
  return *std::move(plan);
}

TEST(UpdatedPlan, StateIsLoadedFromTheGroupThatHadIt) {
  const Stored old = submitted("hydfs:a | ./p | 3x count > hydfs:out");  // Tasks 0-1, 2-3, 4-6 and 7.
  const SubmittedJob job = updated(old, {.text = "hydfs:a | grep x | 3x count | 2x ./q > hydfs:out"}).job;
  EXPECT_EQ(group_sizes(job.graph), (Sizes{2, 3, 2, 1}));
  EXPECT_EQ(job.origins, (Sizes{0, 2, kNewGroup, 3}));
  EXPECT_EQ(former_stage(job, TaskId(2), Epoch(9)).logs, (std::vector{TaskId(8 + 4), TaskId(8 + 5), TaskId(8 + 6)}));
  EXPECT_TRUE(former_stage(job, TaskId(5), Epoch(9)).logs.empty());
  EXPECT_EQ(former_stage(job, TaskId(5), Epoch(9)).last, Epoch(9));
  const std::vector<FormerTask> former = former_tasks(job);
  ASSERT_EQ(former.size(), 6U) << "the logs of the removed program are deleted too";
  EXPECT_EQ(former.front().id, TaskId(8 + 2));
  EXPECT_EQ(former.back().sink, &job.graph.tasks.back());
  EXPECT_EQ(job.outputs[0].file, old.job.outputs[0].file);
  EXPECT_EQ(job.key, "key");
}

TEST(UpdatedPlan, TheSameJobChangesNothing) {
  const std::string line = "hydfs:a | 3x grep x | ./p | by 1 | count > hydfs:out";
  const Stored old = submitted(line, {.cores = 2, .emit_changes = true, .rate = 5, .program_limits = {1, 2, 3}});
  EXPECT_TRUE(updated(old, {.text = line}).changes.empty());
  EXPECT_EQ(updated(old, {.text = "hydfs:a | 3x grep x | ./p | by 1 | 2x count > hydfs:out"}).changes,
            std::vector<std::string>{"change only the text of the job"});
  EXPECT_EQ(updated(old, {.text = line, .rate = -1}).changes,
            std::vector<std::string>{"change --rate from 5/s to unlimited"});
}

TEST(UpdatedPlan, TheSourcesKeepTheirNumber) {
  const Stored old = submitted("hydfs:a | grep x > hydfs:out");
  EXPECT_EQ(group_sizes(updated(old, {.text = "hydfs:a | 5x grep x > hydfs:out", .rate = 9}).job.graph),
            (Sizes{2, 5, 1}));
}

TEST(UpdatedPlan, ARescaledStageKeepsItsSizeAndARangeFollowsItsStage) {
  Stored old = submitted("hydfs:a | 2x count > hydfs:out");
  old.job = with_tasks(old.job, 1, 6, "out").value();
  const auto count_tasks = [&](const std::string& count) {
    return group_sizes(updated(old, {.text = "hydfs:a | ./p | " + count + " > hydfs:out"}).job.graph)[2];
  };
  EXPECT_EQ(count_tasks("2x count"), 6U);
  EXPECT_EQ(count_tasks("count"), 6U);
  EXPECT_EQ(count_tasks("3x count"), 3U);
  EXPECT_EQ(count_tasks("1-4x count"), 4U);
  const UpdatedPlan ranged = updated(old, {.text = "hydfs:a | ./p | 1-8x count > hydfs:out"});
  EXPECT_EQ(ranged.scaling.value_or(Scaling()).ranges, (std::vector<Scaling::Range>{{2, 1, 8}}));
}

TEST(UpdatedPlan, AddedSinksGetPartFiles) {
  const SubmittedJob job =
      updated(submitted("hydfs:a | grep x > hydfs:out/"), {.text = "hydfs:a | 3x ./p > hydfs:out/"}).job;
  ASSERT_EQ(job.outputs.size(), 3U);
  EXPECT_NE(job.outputs[1].file, Uuid());
  EXPECT_EQ(job.outputs[2].name, "out/part-00003");
  EXPECT_EQ(job.outputs[2].file, Uuid());
}

TEST(UpdatedPlan, AnUploadedSourceIsComparedAsTyped) {
  Stored old = submitted("hydfs:a | grep x > hydfs:out");
  old.job.text = "file:in.txt | grep x > hydfs:out";
  const SubmittedJob job = updated(old, {.text = "file:./in.txt | grep y > hydfs:out"}).job;
  EXPECT_EQ(job.graph.source.connector, "hydfs");
  EXPECT_EQ(job.graph.files[0].id, old.job.inputs[0]);
  for (const JobRequest& request : {JobRequest{.text = "file:other.txt | grep y > hydfs:out"},
                                    JobRequest{.text = "file:in.txt | grep y > hydfs:other"},
                                    JobRequest{.text = old.job.text, .exactly_once = false}})
    EXPECT_EQ(
        error_id(plan_cluster_update(old.job, old.record, request, read_requested_job(request).value(), {.nodes = 3})
                     .status()),
        ErrorId::kUpdateRefused);
}

TEST(UpdatedPlan, AnAddedQuarantineIsKept) {
  Stored old = submitted("hydfs:a | grep x > hydfs:out");
  old.job = with_quarantine(old.job);
  EXPECT_EQ(updated(old, {.text = "hydfs:a | grep y > hydfs:out"}).job.origins, (Sizes{0, 2, 1}));
}
}  // namespace
}  // namespace rs
