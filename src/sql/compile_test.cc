#include "sql/compile.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "operators/planning/error_names.h"
#include "plan/bind/bind.h"
#include "plan/stored/definition.h"
#include "plan/syntax/job_text.h"

namespace rs::sql {
namespace {
constexpr const char* kTestTables =
    "CREATE TABLE big (k bigint, s bigint, t timestamp, w text) FROM 'json:big';"
    "CREATE TABLE small (k bigint, m bigint) FROM 'json:small'; CREATE TABLE tiny (m bigint, w text) FROM 'json:tiny';";

StatusOr<CompiledQuery> compiled(const std::string& query, bool is_live = false) {
  const std::string tables = absl::StrReplaceAll(kTestTables, {{"json:big", is_live ? "json:tail:big" : "json:big"}});
  return compile_script(tables + query, [](JobSpec* job) {
    const std::string& path = job->source.paths.at(0).text;
    return SourceSize{.rows = path == "big" ? 1'000'000U : path == "small" ? 1000U : 10U};
  });
}

std::string message_of(const std::string& query) { return report_of(compiled(query).status()).message; }

std::string times(const std::string& text, size_t count) {
  return absl::StrJoin(std::vector<std::string>(count, text), "");
}

TEST(CompileSql, JoinsTheSmallTablesFirstAndNeverWithoutAKey) {
  const std::string plan =
      compiled("SELECT s FROM big, tiny, small WHERE big.k = small.k AND small.m = tiny.m AND tiny.w = 'x'")
          ->explanation;
  EXPECT_LT(plan.find("\n  join on (k = k#2)"), plan.find("\n    join on (m = m#2)")) << plan;
  EXPECT_NE(plan.find("\n    join on (m = m#2)"), std::string::npos) << plan;
  EXPECT_NE(plan.find("scan json:big for k, s "), std::string::npos) << plan;
}

TEST(CompileSql, FindsTheKeyThatAllTermsOfAnOrShare) {
  const std::string plan = compiled(
                               "SELECT s FROM big, small WHERE (big.k = small.k AND m = 1 AND s = 2) OR (big.k = "
                               "small.k AND m = 3 AND s = 4)")
                               ->explanation;
  EXPECT_NE(plan.find("join on (k = k#2), "), std::string::npos) << plan;
  EXPECT_NE(plan.find("filter ((constrain(m, 'bigint') = 1) or (constrain(m, 'bigint') = 3))"), std::string::npos)
      << plan;
}

TEST(CompileSql, ReadsEachSourceOnce) {
  const std::string job = compiled("SELECT (SELECT count(*) FROM big b WHERE b.s < a.s) FROM big a")->line();
  EXPECT_EQ(job.find("json:big"), job.rfind("json:big")) << job;
}

TEST(CompileSql, KeepsTheEventTimesOfAnEarlierRevision) {
  const auto compile = [](uint32_t revision) {
    return compile_script(
        "CREATE TABLE t (ts timestamp, due timestamp, WATERMARK FOR ts AS ts) FROM 'json:tail:t';"
        "SELECT count(*) FROM tumble(t, due, INTERVAL '1 minute') GROUP BY window_start",
        [](JobSpec*) { return SourceSize(); }, {.revision = revision});
  };
  EXPECT_EQ(error_id(compile(kCurrentRevision).status()), ErrorId::kNeedsRetractions);
  const StatusOr<CompiledQuery> earlier = compile(kRevision040);
  ASSERT_TRUE(earlier.ok()) << earlier.status();
  EXPECT_NE(earlier->line().find("| window "), std::string::npos) << earlier->line();
}

TEST(CompileSql, NumbersTheValuesOfALiveQuantileOnlyInEarlierRevisions) {
  for (const uint32_t revision : {kRevision040, kRevision050, kCurrentRevision}) {
    const StatusOr<CompiledQuery> query = compile_script(
        "CREATE TABLE t (k bigint, v bigint) FROM 'json:tail:t changes=weights';"
        "COPY (SELECT k, median(v), sum(DISTINCT v) FROM t GROUP BY k) TO 'json:- changes=weights'",
        [](JobSpec*) { return SourceSize(); }, {.revision = revision});
    ASSERT_TRUE(query.ok()) << query.status();
    for (const char* stage : {"row_number()", "| join "})
      EXPECT_EQ(query->line().find(stage) == std::string::npos, revision == kCurrentRevision) << query->line();
  }
}

TEST(CompileSql, BoundsAJoinByEachTimeThatThePlannerFollows) {
  const auto bounded_joins = [](uint32_t revision) {
    const std::string line =
        compile_script(
            "CREATE TABLE t (k bigint, ts timestamp) FROM 'json:tail:t';"
            "CREATE VIEW w AS SELECT k, window_end AS e FROM tumble(t, ts, 1m) GROUP BY ALL;"
            "SELECT a.k FROM w a JOIN w b ON a.e = b.e AND a.k = b.k JOIN w c ON b.e = c.e AND b.k = c.k + 1",
            [](JobSpec*) { return SourceSize(); }, {.revision = revision})
            .value()
            .line();
    return std::vector<std::string>(absl::StrSplit(line, " within 0s ")).size() - 1;
  };
  EXPECT_EQ(bounded_joins(kCurrentRevision), 2U);
  EXPECT_EQ(bounded_joins(kRevision040), 1U);
}

// The first join in each query has a time that the planner follows. A bound on the last one would let rows of `a` be
// late.
TEST(CompileSql, BoundsADeclaredTimeOnlyByATimeThatTheQueryStates) {
  const auto last_join = [](const std::string& query) {
    const std::string tables =
        "CREATE TABLE a (k bigint, ts timestamp, WATERMARK FOR ts AS ts) FROM 'json:tail:a';"
        "CREATE TABLE b (k bigint, ts timestamp) FROM 'json:tail:b';"
        "CREATE TABLE c (k bigint, ts timestamp) FROM 'json:tail:c';"
        "CREATE VIEW w AS SELECT k, window_end AS e FROM tumble(b, ts, 1m) GROUP BY ALL;"
        "SET enable_optimizer = false;";
    const StatusOr<CompiledQuery> result = compile_script(tables + query, [](JobSpec*) { return SourceSize(); });
    if (!result.ok()) return report_of(result.status()).message;
    const std::string line = result->line();
    return std::string(line.find(" within ", line.find("json:tail:a")) == std::string::npos ? "unbounded" : "bounded");
  };
  const std::string windows = "SELECT a.k FROM w x JOIN w y ON x.e = y.e AND x.k = y.k + 1 ";
  EXPECT_EQ(last_join(windows + "JOIN a ON a.ts = x.e AND a.k = y.k"), "bounded");
  EXPECT_EQ(last_join(windows + "JOIN a ON a.ts = y.e AND a.k = y.k"), "unbounded");
  EXPECT_EQ(last_join(windows + "JOIN w z ON y.e = z.e AND y.k = z.k JOIN a ON a.ts = y.e AND a.k = y.k"), "unbounded");
  EXPECT_EQ(last_join("SELECT a.k FROM b JOIN c ON b.k = c.k AND c.ts BETWEEN b.ts AND b.ts + 2m "
                      "LEFT JOIN a ON a.k = b.k AND a.ts = b.ts"),
            "bounded");
}

TEST(CompileSql, KeepsTheStoredTypesWhateverTheSampleSays) {
  const auto compile = [](const char* sampled, const CompileOptions& options) {
    const auto inspect = [sampled](JobSpec* job) {
      SourceTable& table = job->source.table.emplace();
      table.format = TableFormat::kJson;
      table.names = {"k"};
      table.sampled_types = parse_schema(sampled).value();
      return SourceSize();
    };
    return compile_script("SELECT max(k) FROM 'json:t'", inspect, options).value();
  };
  const CompiledQuery first = compile("k:text?", {});
  EXPECT_NE(compile("k:bigint?", {}).line(), first.line());
  EXPECT_EQ(compile("k:bigint?", {.sampled_types = first.job->query->sampled_types}).line(), first.line());
}

TEST(CompileSql, RefusesWhatExceedsItsLimits) {
  EXPECT_NE(message_of("SELECT 1" + std::string(kMaxScriptBytes, ' ')).find("longer than"), std::string::npos);
  for (const char* opening : {"(", "(SELECT ", "NOT ", "f("})
    EXPECT_NE(message_of("SELECT " + times(opening, 10'000)).find("levels deep"), std::string::npos) << opening;
  for (const char* opening : {"(", "(FROM ", "tumble("})
    EXPECT_NE(message_of("FROM " + times(opening, 10'000)).find("levels deep"), std::string::npos) << opening;
  EXPECT_NE(message_of("SELECT 1" + times(" UNION SELECT 1", 5000)).find("more than 1000"), std::string::npos);
  std::string doubling = "SELECT s AS a0";
  for (int i = 1; i < 60; ++i) absl::StrAppend(&doubling, ", a", i - 1, " + a", i - 1, " AS a", i);
  EXPECT_NE(message_of(doubling + " FROM big").find("too complex"), std::string::npos);
}

// Visits valid queries, and then copies in which words are replaced, dropped and repeated.
void for_damaged_queries(size_t rounds, const std::function<void(const std::string& query, bool is_valid)>& visit) {
  const std::vector<std::string> queries = {
      "SELECT w , count ( DISTINCT k ) FILTER ( WHERE s > 1 ) , median ( s ) FROM big GROUP BY ROLLUP ( w , k ) HAVING "
      "sum ( s ) > 2 ORDER BY 1 DESC LIMIT 3 OFFSET 1",
      "SELECT * FROM big a FULL JOIN small b USING ( k ) WHERE s NOT IN ( SELECT m FROM tiny WHERE tiny.w < a.w ) "
      "UNION ALL BY NAME VALUES ( 1 , 2 )",
      "WITH x AS ( SELECT window_end , max ( s ) AS m FROM hop ( big , t , 5s , 1m , delay => '1s' ) GROUP BY ALL ) "
      "SELECT lag ( m , 1 ) OVER w FROM x WINDOW w AS ( ORDER BY window_end ROWS 2 PRECEDING ) QUALIFY m > 0",
      "COPY ( SELECT DISTINCT ON ( a.k ) a.* , u FROM big a ASOF LEFT JOIN big b ON a.k = b.k AND a.t >= b.t , UNNEST "
      "( [ 1 , 2 ] ) u WHERE EXISTS ( SELECT 1 FROM range ( 3 ) LIMIT 1 ) ) TO 'out.csv'",
      "SELECT k , window_end , min ( w ) FROM tumble ( big , t , 1m ) WHERE s > - 1 AND w LIKE 'a%' GROUP BY ALL",
      "COPY ( SELECT w FROM tiny ) TO 'a.csv' ; SELECT a.k , CASE WHEN b.s IN ( 1 , 2 ) THEN 1 END FROM big a LEFT "
      "JOIN big b ON a.k = b.k AND b.t BETWEEN a.t AND a.t + 1m",
      "CREATE MACRO f ( x , y := 1 ) AS x + y ; SELECT f ( s ) , [ k , s ] [ 1 : 2 ] , { 'a' : w } , list_transform ( "
      "[ "
      "s ] , lambda e : e & 3 ) , COLUMNS ( 'k' ) FROM big",
      "WITH RECURSIVE r ( n ) AS ( SELECT 1 UNION SELECT n + 1 FROM r WHERE n < 3 ) FROM ( PIVOT r ON n IN ( 1 , 2 ) "
      "USING count ( * ) )",
      "FROM ( UNPIVOT ( SELECT k , s FROM big ) ON k , s INTO NAME a VALUE b )"};
  std::vector<std::string> words = absl::StrSplit(absl::StrJoin(queries, " "), ' ');
  std::mt19937 random(49);
  for (size_t round = 0; round < rounds && !testing::Test::HasFailure(); ++round) {
    std::vector<std::string> parts = absl::StrSplit(queries[round % queries.size()], ' ');
    for (size_t edits = round < queries.size() ? 0 : 1 + random() % 2; edits > 0; --edits) {
      std::string& part = parts[random() % parts.size()];
      const std::string& other = words[random() % words.size()];
      part = random() % 3 == 0 ? "" : random() % 2 == 0 ? other : part + " " + other;
    }
    visit(absl::StrJoin(parts, " "), round < queries.size());
  }
}

StatusOr<LogicalPlan> bound(JobSpec job) {
  for (size_t input = 0; input < job.inputs(); ++input) {
    if (job.source_of(input).format != TableFormat::kJson) continue;
    SourceTable& table = job.source_of(input).table.emplace();
    table.format = TableFormat::kJson;
    table.names = {"k", "s", "t", "w", "m"};
  }
  return bind_job(job);
}

// What each node computes, and from which nodes.
std::vector<std::string> work_of_job(const JobSpec& job) {
  const StatusOr<LogicalPlan> plan = bound(job);
  if (!plan.ok()) return {"refused"};
  std::vector<std::string> nodes;
  for (const LogicalNode& node : plan->nodes) {
    nodes.push_back(absl::StrCat(node.id, " ", absl::StrJoin(node.inputs, ","), " ", work_of(node.verb)));
    for (const VerbPtr& verb : node.before) nodes.push_back(work_of(verb));
  }
  return nodes;
}

TEST(CompileSql, DamagedQueriesCompileOrHaveACaret) {
  size_t accepted = 0;
  for_damaged_queries(6000, [&accepted](const std::string& query, bool is_valid) {
    const StatusOr<CompiledQuery> result = compiled(query);
    ASSERT_TRUE(result.ok() || !is_valid) << query << result.status();
    accepted += result.ok();
    ASSERT_TRUE(result.ok() || report_of(result.status()).details.at(0).first == "where") << query;
  });
  EXPECT_GT(accepted, 100U);
}

TEST(CompileSql, ThePrintedJobAndTheStoredOneDoTheSame) {
  size_t planned = 0;
  for_damaged_queries(1500, [&planned](const std::string& query, bool) {
    const StatusOr<CompiledQuery> result = compiled(query);
    if (!result.ok() || !result->job) return;
    const JobSpec& job = *result->job;
    const StatusOr<JobSpec> printed = parse_job(job.text), stored = decode_definition(encode_definition(job));
    ASSERT_TRUE(printed.ok() && stored.ok()) << query << printed.status() << stored.status();
    EXPECT_TRUE(std::ranges::equal(printed->stages, job.stages, {}, &StageSpec::argv, &StageSpec::argv)) << job.text;
    EXPECT_EQ(one_line(*stored), job.text);
    const std::vector<std::string> work = work_of_job(job);
    planned += work.size() > 1;
    EXPECT_TRUE(work_of_job(*printed) == work) << job.text;
    EXPECT_TRUE(work_of_job(*stored) == work) << job.text;
  });
  EXPECT_GT(planned, 30U);
}

TEST(CompileSql, ThePlannerParsesNoPrintedWord) {
  const auto garble = [](std::string* words) {
    for (char& c : *words) c = static_cast<char>(static_cast<unsigned char>(c) ^ 0x80U);
  };
  for_damaged_queries(6, [&garble](const std::string& query, bool) {
    JobSpec job = compiled(query).value().job.value();
    const StatusOr<LogicalPlan> plan = bound(job);
    for (StageSpec& stage : job.stages) {
      garble(&stage.arguments);
      if (stage.argv.size() > 1) garble(&stage.argv[1]);
    }
    const StatusOr<LogicalPlan> of_garbled = bound(job);
    ASSERT_TRUE(plan.ok() && of_garbled.ok()) << query << plan.status() << of_garbled.status();
    EXPECT_EQ(describe_columns(of_garbled->sink().output), describe_columns(plan->sink().output));
  });
}

// The compiler asks the planner about parts of the job, whose answers must hold for the whole.
TEST(CompileSql, WhatItTakesForAppendedRowsOnlyAppends) {
  size_t checked = 0;
  for_damaged_queries(3000, [&checked](const std::string& query, bool) {
    const StatusOr<CompiledQuery> result = compiled(query, true);
    if (!result.ok() || !result->job || !result->job->unbounded()) return;
    const StatusOr<LogicalPlan> plan = bound(*result->job);
    checked += plan.ok();
    EXPECT_TRUE(!plan.ok() || plan->sink().output.only_appends()) << query;
  });
  EXPECT_GT(checked, 10U);
}

// only_appends() takes `w` for the bound of a window, but the planner knows that the join has lost its watermark.
TEST(CompileSql, RefusesAJoinIfThePlannerContradictsTheOptimizer) {
  const std::string rows =
      "SET state_ttl = '1h'; WITH x AS (SELECT k, w, count(*) FROM (SELECT k, window_start AS w, count(*) "
      "FROM TUMBLE(big, t, INTERVAL 1 MINUTE) GROUP BY ALL) JOIN (SELECT k FROM big) USING (k) "
      "GROUP BY k, w HAVING count(*) > 1) ";
  for (const char* query : {"SELECT k FROM x WHERE EXISTS (FROM x y WHERE x.k = y.k + 1)",
                            "SELECT k FROM big WHERE EXISTS (FROM x WHERE x.k = big.k)"}) {
    const Status status = compiled(rows + query, true).status();
    EXPECT_EQ(error_id(status), ErrorId::kNeedsRetractions) << status;
    EXPECT_NE(report_of(status).message.find("decides each row once"), std::string::npos) << status;
  }
}

TEST(ScriptText, TellsSqlFromVerbs) {
  for (const char* sql : {"select a from 'b.csv'", "SELECT 1", "-- note\nwith a as (select 1) from a", "from 'a.csv'"})
    EXPECT_TRUE(looks_like_sql(sql)) << sql;
  for (const char* job : {"select 1,2", "set a = 1 | grep from", "csv:a.csv | select a", "select 1 > file:from", "",
                          "set h = extract(hour from line)"})
    EXPECT_FALSE(looks_like_sql(job)) << job;
}

TEST(ScriptText, SplitsOutsideQuotesAndComments) {
  EXPECT_EQ(split_statements("a ';' -- ;\n; b"), (std::vector<std::string_view>{"a ';' -- ;\n;", " b"}));
}
}  // namespace
}  // namespace rs::sql
