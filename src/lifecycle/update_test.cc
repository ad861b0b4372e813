#include "lifecycle/update.h"

#include <gtest/gtest.h>

#include "lifecycle/start.h"
#include "plan/stored/stored_plan.h"

namespace rs {
namespace {
NewJob job_in_process(const std::string& stages, uint32_t cores) {
  NewJob next{.job = parse_job("file:in | " + stages + " > file:out").value(),
              .inputs = {{.files = {{.path = "/in"}}}}};
  fix_parallelism(nullptr, cores, &next.job);
  next.identity = identity_of(next.job, "/");
  return next;
}

Graph started(const NewJob& job, const EarlierPlans& earlier, const PlanOptions& options) {
  return plan_start(job.job, job.inputs, earlier, options).value().segments.at(0);
}

TEST(PlanStart, ASnapshotFixesTheSourcesAndAStateAllTasks) {
  const Graph first = started(job_in_process("count", 2), {}, {.cores = 2, .state = true});
  const NewJob wider = job_in_process("count", 4);
  const PlanOptions options{.cores = 4, .state = true, .latency_ms = 7};
  EXPECT_EQ(started(wider, {}, options).sources.size(), 4U);
  EXPECT_EQ(started(wider, {.of_snapshot = &first}, options).sources.size(), 2U);
  const Graph resumed = started(wider, {.of_state = encode_plan({first})}, options);
  EXPECT_EQ(resumed.tasks.size(), first.tasks.size());
  EXPECT_EQ(resumed.latency_ms, 7U);
}

TEST(PlanUpdate, AStageKeepsItsTasksUnlessItNamesANumber) {
  const NewJob old = job_in_process("by 1 | 3x count", 2);
  const Graph graph = started(old, {}, {.cores = 2, .state = true});
  const auto updated = [&](const std::string& stages) {
    return plan_update({old.identity, graph, old.job.stages}, job_in_process(stages, 4), {},
                       {.cores = 4, .state = true})
        .value();
  };
  const PlannedUpdate kept = updated("grep x | by 1 | count");
  EXPECT_EQ(kept.job.stages.back().parallel, 3U);
  EXPECT_EQ(kept.identity, identity_of(kept.job, "/"));
  EXPECT_EQ(kept.plan.segments[0].sources, graph.sources);
  EXPECT_EQ(updated("by 1 | 5x count").job.stages.back().parallel, 5U);
}
}  // namespace
}  // namespace rs
