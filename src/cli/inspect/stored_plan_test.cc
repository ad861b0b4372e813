#include "cli/inspect/stored_plan.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "cli/released/replanned_stages.h"
#include "control/layout.h"
#include "engine/task/chunk_router.h"
#include "plan/plan.h"

namespace rs {
namespace {
SubmittedJob planned_job(const std::string& text, uint32_t tasks = 1, bool classic = false) {
  const PlanOptions options{.cores = tasks, .cluster = OnCluster{"out", classic}};
  const JobPlan plan = plan_job(parse_job(text).value(), {{.files = {{.path = "in"}}}}, options).value();
  return {.id = "j1", .text = text, .classic = classic, .graph = plan.segments[0], .processes = plan.processes};
}

StatusOr<std::vector<TappableStage>> stages_of(const SubmittedJob& job) {
  return match_stages(job_of_plan(job, 1).value(), job);
}

std::string names_of(const SubmittedJob& job) {
  std::string names;
  const std::vector<TappableStage> stages = stages_of(job).value();
  for (const TappableStage& stage : stages) {
    EXPECT_LT(stage.number(), group_starts(job.graph).size());
    names += stage.name + "@" + std::to_string(stage.number()) + " ";
  }
  return names;
}

// What a tap of a stage in the source tasks shows of these lines.
std::string tapped_lines(const SubmittedJob& job, const std::string& stage, std::string_view lines) {
  struct Collector final : Emitter {
    Status emit(const Batch& batch) override {
      for (const rs::Run& run : batch.runs) text += batch.text.substr(run.begin, run.end - run.begin);
      return Ok();
    }
    std::string text;
  } collector;
  const StageOutput output = find_stage(stages_of(job).value(), stage).value().output;
  const std::vector<OperatorSpecPtr>& chain = job.graph.tasks[0].chain;
  std::vector<OperatorSpecPtr> operators(chain.begin(), chain.begin() + output.places.at(0).position);
  operators.insert(operators.end(), output.finish.begin(), output.finish.end());
  const rs::Run all{0, static_cast<uint32_t>(lines.size())};
  EXPECT_TRUE(Chain(operators, &collector).process({lines, {&all, 1}}).ok());
  return collector.text;
}

TEST(StoredPlan, ShowsStagesThatAreFusedIntoACombiner) {
  const SubmittedJob job =
      planned_job("hydfs:in | grep a | parse logfmt | where a > 1 | select a, c = a + 1 | stats sum(a)");
  const std::string lines = "a=1 b=x\nb=y\na=2 b=z\n";
  EXPECT_EQ(tapped_lines(job, "source", lines), lines);
  EXPECT_EQ(tapped_lines(job, "grep", lines), "a=1 b=x\na=2 b=z\n");
  EXPECT_EQ(read_json(tapped_lines(job, "where", lines))["b"], "z");
  EXPECT_EQ(tapped_lines(job, "select", lines), "2,3\n");
  EXPECT_EQ(tapped_lines(planned_job("hydfs:in | words | count"), "words", "a b\n"), "a\nb\n");
}

TEST(StoredPlan, NumbersStagesAsTheListOfTasksDoes) {
  const std::string text = "hydfs:in | grep a | count | 3x grep b | /bin/cat";
  EXPECT_EQ(names_of(planned_job(text, 2)), "source@0 grep@0 count@1 grep:2@2 cat@3 ");
  EXPECT_EQ(names_of(planned_job(text, 3)), "source@0 grep@0 count@1 grep:2@1 cat@2 ");
  EXPECT_EQ(names_of(planned_job(text, 1, true)), "source@0 grep@1 count@2 grep:2@3 cat@4 ");
  EXPECT_EQ(names_of(with_tasks(planned_job(text, 2), 1, 3, "out").value()), "source@0 grep@0 count@1 grep:2@2 cat@3 ");
}

TEST(StoredPlan, FindsAStageByNameOrNumber) {
  const std::vector<TappableStage> stages = stages_of(planned_job("hydfs:in | grep a | grep b | count")).value();
  for (const auto& [word, text] : {std::pair("", "count"), std::pair("grep", "grep a"), std::pair("grep:1", "grep a"),
                                   std::pair("grep:2", "grep b"), std::pair("0", "grep b"), std::pair("1", "count")})
    EXPECT_EQ(find_stage(stages, word).value().text, text);
  EXPECT_EQ(error_id(find_stage(stages, "2").status()), ErrorId::kNoStage);
}

TEST(StoredPlan, RowsReplaceEachOtherOnlyWhileTheirKeyIsWhole) {
  for (const auto& [stages, keys, is_whole] :
       {std::tuple("", 2, true), std::tuple("| where n > 1 | set m = n", 2, true),
        std::tuple("| select n, b, a", 2, true), std::tuple("| select a, n", 1, false),
        std::tuple("| set a = lower(a)", 2, false), std::tuple("| cat", 0, false)}) {
    const RowShape shape =
        result_shape(parse_job(std::string("json:in | by a, b | stats n = count() ") + stages).value());
    EXPECT_EQ(shape.keys.size(), keys) << stages;
    EXPECT_EQ(shape.has_whole_key, is_whole) << stages;
  }
}

TEST(StoredPlan, RefusesAPlanThatItsTextDoesNotYield) {
  const SubmittedJob job = planned_job("hydfs:in | parse json | where a > 1");
  EXPECT_EQ(error_id(match_stages(parse_job("hydfs:in | parse json | where a > 2").value(), job).status()),
            ErrorId::kCannotTap);
}
}  // namespace
}  // namespace rs
