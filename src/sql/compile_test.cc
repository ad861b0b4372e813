#include "sql/compile.h"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/error.h"

namespace rs::sql {
namespace {
constexpr const char* kTestTables =
    "CREATE TABLE big (k bigint, s bigint, t timestamp, w text) FROM 'json:big';"
    "CREATE TABLE small (k bigint, m bigint) FROM 'json:small'; CREATE TABLE tiny (m bigint, w text) FROM 'json:tiny';";

StatusOr<CompiledQuery> compiled(const std::string& query) {
  return compile_script(kTestTables + query, [](JobSpec* job) {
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
  const std::string job = compiled("SELECT (SELECT count(*) FROM big b WHERE b.s < a.s) FROM big a")->job;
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
  EXPECT_NE(earlier->job.find("| window "), std::string::npos) << earlier->job;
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
  EXPECT_NE(compile("k:bigint?", {}).job, first.job);
  EXPECT_EQ(compile("k:bigint?", {.sampled_types = first.facts.query->sampled_types}).job, first.job);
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

// Words of valid queries are replaced, dropped and repeated. What still compiles must be a job that the verbs accept.
TEST(CompileSql, DamagedQueriesCompileOrHaveACaret) {
  const std::vector<std::string> queries = {
      "SELECT w , count ( DISTINCT k ) FILTER ( WHERE s > 1 ) , median ( s ) FROM big GROUP BY ROLLUP ( w , k ) HAVING "
      "sum ( s ) > 2 ORDER BY 1 DESC LIMIT 3 OFFSET 1",
      "SELECT * FROM big a FULL JOIN small b USING ( k ) WHERE s NOT IN ( SELECT m FROM tiny WHERE tiny.w < a.w ) "
      "UNION ALL BY NAME VALUES ( 1 , 2 )",
      "WITH x AS ( SELECT window_end , max ( s ) AS m FROM hop ( big , t , 5s , 1m , delay => '1s' ) GROUP BY ALL ) "
      "SELECT lag ( m , 1 ) OVER w FROM x WINDOW w AS ( ORDER BY window_end ROWS 2 PRECEDING ) QUALIFY m > 0",
      "COPY ( SELECT DISTINCT ON ( a.k ) a.* , u FROM big a ASOF LEFT JOIN big b ON a.k = b.k AND a.t >= b.t , UNNEST "
      "( [ 1 , 2 ] ) u WHERE EXISTS ( SELECT 1 FROM range ( 3 ) LIMIT 1 ) ) TO 'out.csv'"};
  std::vector<std::string> words = absl::StrSplit(absl::StrJoin(queries, " "), ' ');
  std::mt19937 random(49);
  size_t accepted = 0;
  for (size_t round = 0; round < 6000; ++round) {
    std::vector<std::string> parts = absl::StrSplit(queries[round % queries.size()], ' ');
    for (size_t edits = round < queries.size() ? 0 : 1 + random() % 2; edits > 0; --edits) {
      std::string& part = parts[random() % parts.size()];
      const std::string& other = words[random() % words.size()];
      part = random() % 3 == 0 ? "" : random() % 2 == 0 ? other : part + " " + other;
    }
    const std::string query = absl::StrJoin(parts, " ");
    const StatusOr<CompiledQuery> result = compiled(query);
    ASSERT_TRUE(result.ok() || round >= queries.size()) << query << result.status();
    if (!result.ok()) {
      ASSERT_EQ(report_of(result.status()).details.at(0).first, "where") << query;
      continue;
    }
    ++accepted;
    ASSERT_TRUE(parse_job(result->job).ok()) << query;
  }
  EXPECT_GT(accepted, 100U);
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
