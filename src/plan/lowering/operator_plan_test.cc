// How an operator is written, recognized and planned.
#include <gtest/gtest.h>

#include "base/check.h"
#include "base/error.h"
#include "engine/framed/operator_work.h"
#include "engine/graph_check.h"
#include "io/sim/world.h"
#include "plan/plan.h"
#include "plan/programs/recognize_operators.h"
#include "plan/syntax/job_file.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
JobSpec parsed(const std::string& line) {
  StatusOr<JobSpec> job = parse_job(line);
  RS_CHECK(job.ok(), "the test's job is well formed");
  return *std::move(job);
}

Graph graph_of(const std::string& line, const PlanOptions& options = {}) {
  StatusOr<JobPlan> plan = plan_job(parsed(line), {}, options);
  RS_CHECK(plan.ok() && plan->segments.size() == 1, "an operator does not divide its job into segments");
  return std::move(plan->segments[0]);
}

// Of the last stage, which is followed only by the sink.
bool is_keyed(const Graph& graph) {
  return has_keyed_operator(graph, TaskId(static_cast<uint32_t>(graph.tasks.size() - 2)));
}

TEST(OperatorPlan, ItHasStateExactlyIfItsLinesHaveKeys) {
  for (const std::string stages : {"by 1 |", "by 1 | 1x", "words |", "words | grep a |", "by 1 | 3x replace a b |"}) {
    const Graph graph = graph_of("file:a | " + stages + " operator ./x");
    EXPECT_TRUE(is_keyed(graph)) << stages;
    EXPECT_GT(graph.policy.tick_ns, 0) << stages;
  }
  for (const std::string stages : {"", "by 1 | count |", "by 1 | 2x cat |"}) {
    const Graph graph = graph_of("file:a | " + stages + " operator ./x");
    EXPECT_FALSE(is_keyed(graph)) << stages;
    EXPECT_EQ(graph.policy.tick_ns, 0) << stages;
  }
}

TEST(OperatorPlan, WithoutKeysItKeepsTheOrderAndItsOutputIsLogged) {
  const Graph graph = graph_of("file:a | 3x operator ./x > file:o", {.state = true});
  EXPECT_EQ(graph.tasks[0].outputs[0].routing, Routing::kRotate);
  EXPECT_EQ(graph.tasks.back().sink.value_or(SinkSpecPhysical()).mode, SinkMode::kAppend);
}

TEST(OperatorPlan, EpochsOfAFollowedStreamAreShorterThanThoseOfABatchProgram) {
  const auto plan =
      plan_job(parsed("stream:a | by 1 | 1-4x operator ./x > stream:b"), {}, {.cores = 1, .cluster = OnCluster{"b"}});
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_EQ(plan->segments[0].policy.live_min_ns, 15'000'000);
  EXPECT_TRUE(is_keyed(plan->segments[0]));
}

TEST(OperatorPlan, TheClassicCommandTakesTheKeyFromTheLastArgument) {
  JobSpec job = parsed("hydfs:a | 3x grep csv:1 | 3x operator ./x 7 | 3x operator ./y csv:7 > hydfs:b");
  add_classic_keys(&job);
  add_classic_keys(&job);
  EXPECT_EQ(one_line(job), "hydfs:a | 3x grep csv:1 | 3x operator ./x 7 | by csv:7 | 3x operator ./y csv:7 > hydfs:b");
  const auto plan = plan_job(parsed(one_line(job)), {{.files = {{.path = "a"}}}},
                             {.cores = 1, .cluster = OnCluster{.output = "b", .classic = true}});
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_TRUE(is_sound(plan->segments[0]));
  EXPECT_EQ(plan->processes.size(), 10u) << "the source and three stages";
  EXPECT_FALSE(has_keyed_operator(plan->segments[0], TaskId(4)));
  EXPECT_TRUE(has_keyed_operator(plan->segments[0], TaskId(7)));
}

TEST(OperatorPlan, ThePrefixSurvivesBeingWrittenAsALineAndAsAFile) {
  const std::string line = "file:a | 2x operator count 1 | exec operator x | operator operator";
  EXPECT_EQ(parsed(line).stages[0].argv, (std::vector<std::string>{"count", "1"}));
  EXPECT_EQ(one_line(parsed(line)), line);
  const JobFile file = parse_job_file("job.yaml", job_file_text(parsed(line), {}).value_or(""));
  EXPECT_TRUE(file.faults.empty());
  EXPECT_EQ(one_line(file.job), line);
  EXPECT_EQ(error_id(parse_job("file:a | operator").status()), ErrorId::kBadStage);
}

TEST(OperatorPlan, AJobFileChecksTheProtocol) {
  const auto read = [](const std::string& stage) {
    return parse_job_file("j", "apiVersion: rainstorm/v1\nstages: [" + stage + "]");
  };
  EXPECT_TRUE(read("{run: [operator, ./x]}").job.stages.at(0).framed);
  EXPECT_FALSE(read("{run: [./x], protocol: batch}").job.stages.at(0).framed);
  EXPECT_EQ(read("{run: [./x], protocol: marked}").faults.size(), 1u);
  EXPECT_EQ(read("{aggregate: count, protocol: frames}").faults.size(), 1u);
}

TEST(RecognizeOperators, OnlyAnImportOfThePackageCounts) {
  for (const char* source :
       {"import rainstorm", "x = 1\r\n  import sys, rainstorm as rs  # ours\r\n", "import os; import rainstorm",
        "from rainstorm import operator", "from rainstorm.testing import*"})
    EXPECT_TRUE(imports_rainstorm(source)) << source;
  for (const char* source : {"", "# import rainstorm", "import rainstorms", "import weather as rainstorm",
                             "from weather import rainstorm", "print('import rainstorm')", "from rainstorm to drought"})
    EXPECT_FALSE(imports_rainstorm(source)) << source;
}

TEST(RecognizeOperators, OnlyThePackagesRowOperatorCounts) {
  for (const char* source :
       {"@row_operator\ndef f(): ...", "x\r\n  @rs.row_operator(expire=1)", "run(row_operator(f))"})
    EXPECT_TRUE(uses_row_operator(source)) << source;
  for (const char* source : {"@operator", "# @row_operator", "x  # row_operator(f)", "my_row_operator(f)",
                             "from rainstorm import row_operator", "def row_operator(f): ...\n@row_operator"})
    EXPECT_FALSE(uses_row_operator(source)) << source;
}

TEST(RecognizeOperators, TheScriptIsFoundInTheCommand) {
  io::SimWorld world(1);
  const std::unique_ptr<io::Directory> files = world.disk.view(world.processes.start());
  world.disk.put("op.py", "import rainstorm\n");
  world.disk.put("plain.py", "import sys\n");
  world.disk.put("tool", "#!/usr/bin/env python3\nimport rainstorm\n");
  world.disk.put("shell", "#!/bin/sh\npython3 <<END\nimport rainstorm\nEND\n");
  const auto is_operator = [&](const std::string& stage) {
    JobSpec job = parsed("file:a | " + stage);
    recognize_operators(&job, files.get());
    return job.stages[0].framed;
  };
  for (const char* stage :
       {"./op.py 1", "./tool", "2x python3 op.py", "env -u A B=c venv/bin/python3.12 -u -X dev op.py"})
    EXPECT_TRUE(is_operator(stage)) << stage;
  for (const char* stage : {"./plain.py op.py", "python3 plain.py op.py", "python3 -m pylint op.py", "./shell",
                            "cat op.py", "./missing.py", "python3", "env"})
    EXPECT_FALSE(is_operator(stage)) << stage;
}
}  // namespace
}  // namespace rs
