// The answers are compared with those of the embedded engine by test/spark/stages.test.
#include "spark/stages/stages.h"

#include <gtest/gtest.h>

#include <random>

#include "absl/strings/str_join.h"
#include "base/error.h"
#include "spark/stages/layout.h"

namespace rs::spark {
namespace {
StatusOr<Stages> stages_of(const std::string& line, bool is_live = false) {
  RS_ASSIGN_OR_RETURN(job, parse_job(line));
  return translate_stages(job, std::vector<SourceFrame>(job.inputs(), {.is_live = is_live}), false);
}

std::string code_of(const std::string& line) { return absl::StrJoin(stages_of(line).value().statements, "\n"); }

TEST(SparkStages, RowsStayColumnsBetweenAggregates) {
  const std::string code = code_of("file:a | parse csv k,v | by k | stats s=sum(v) | by s | stats n=count(k)");
  EXPECT_NE(code.find(".agg(exact_sum(\"v_digits\").alias(\"s\"))"), std::string::npos) << code;
  EXPECT_NE(code.find("rows.groupBy(\"s\").agg("), std::string::npos) << code;
}

TEST(SparkStages, SaysWhenTheOrderOfTheInputMatters) {
  EXPECT_TRUE(stages_of("file:a | dedup 1").value().needs_order[0]);
  EXPECT_TRUE(stages_of("file:a | head -1").value().needs_order[0]);
  EXPECT_FALSE(stages_of("file:a | count | head -1").value().needs_order[0]);
  EXPECT_TRUE(stages_of("file:a | grep x").value().keeps_order);
  EXPECT_FALSE(stages_of("file:a | distinct").value().keeps_order);
}

TEST(SparkStages, ChoosesTheOutputModeOfALiveJob) {
  const Stages totals = stages_of("tail:a | by 1 | sum 2", true).value();
  EXPECT_TRUE(totals.updates && totals.has_state);
  EXPECT_FALSE(totals.aggregates_updates);
  EXPECT_TRUE(stages_of("tail:a | count | 1x ./pass | sum 2", true).value().aggregates_updates);
  EXPECT_EQ(error_id(stages_of("tail:a | count | sum 2", true).status()), ErrorId::kNotInSpark);
  const Stages ranked = stages_of("tail:a | window 1m on 1 | by 2 | count | top 1", true).value();
  EXPECT_TRUE(!ranked.updates && ranked.has_state);
  EXPECT_NE(absl::StrJoin(ranked.batch_statements, "").find("row_number"), std::string::npos);
  EXPECT_FALSE(stages_of("tail:a | grep x", true).value().has_state);
}

TEST(SparkStages, ARefusalNamesItsStage) {
  for (const std::string stage : {"dedup 1 keep=last", "expire 1h | count", "window 1mo on 1 | count", "sort 1"}) {
    const Status status = stages_of("tail:a | grep x | " + stage, true).status();
    ASSERT_EQ(error_id(status), ErrorId::kNotInSpark) << stage;
    EXPECT_TRUE(report_of(status).message.starts_with("`" + stage + "` cannot run on Spark: ")) << status;
  }
}

// No order of stages may abort, and only a program may bring Python to the rows.
TEST(SparkStages, AnyOrderOfStagesIsTranslatedOrRefused) {
  const std::vector<std::string> stages = {"parse csv a,b",
                                           "parse json",
                                           "where a > 1",
                                           "where 1=x",
                                           "set c = a * 2",
                                           "select a, b",
                                           "by a",
                                           "by 1",
                                           "count",
                                           "sum b",
                                           "distinct",
                                           "top 2",
                                           "top 1 a ties",
                                           "dedup a",
                                           "sort a",
                                           "words",
                                           "grep x",
                                           "replace x y",
                                           "unnest a",
                                           "stats n=count(), m=max(b)",
                                           "union (range:3 | select a = line, e = 1.5)",
                                           "tee (by a | count > result:r) | join result:r on a",
                                           "window 1m on a",
                                           "window session 1m on b",
                                           "join (file:b | parse csv a,d) on a",
                                           "join left (file:b | parse json) on a within 1m of a"};
  const std::vector<std::string> sinks = {"", " > json:-", " > csv:-", " > json:out/{a}/"};
  size_t translated = 0;
  for (uint32_t seed = 1; seed <= 3000; ++seed) {
    std::mt19937 random(seed);
    std::string line = "file:a | " + stages[random() % 3];
    for (size_t count = random() % 5; count > 0; --count) line += " | " + stages[random() % stages.size()];
    line += sinks[random() % sinks.size()];
    const bool can_be_live = line.find("range:") == line.npos && line.find("result:") == line.npos;
    const StatusOr<Stages> result = stages_of(line, seed % 3 == 0 && can_be_live);
    ASSERT_TRUE(result.ok() || error_id(result.status())) << line;
    if (!result.ok()) continue;
    ++translated;
    const std::string code = absl::StrJoin(result->statements, "\n");
    for (const char* python : {"lambda", "udf", ".rdd", "pipe("}) ASSERT_EQ(code.find(python), code.npos) << line;
  }
  EXPECT_GT(translated, 500);
}

TEST(SparkLayout, BreaksOnlyBetweenArguments) {
  const std::string word(60, 'x'), text = "\"(, \\\"" + word + "\"";
  EXPECT_EQ(statement_lines("a = f(b, c)"), std::vector<std::string>{"a = f(b, c)"});
  EXPECT_EQ(statement_lines("a = g().f(" + text + ", [" + word + ", 1]).h()"),
            (std::vector<std::string>{"a = g().f(", "    " + text + ",", "    [" + word + ", 1],", ").h()"}));
  EXPECT_EQ(statement_lines("a = (" + word + " + " + word + ")")[1], "    " + word + " + " + word);
}
}  // namespace
}  // namespace rs::spark
