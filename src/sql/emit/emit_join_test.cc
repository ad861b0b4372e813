#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "operators/join/specs.h"
#include "plan/bind/bind.h"
#include "sql/compile.h"

namespace rs::sql {
namespace {
// Describes the range of each join, as in "2 bounds, unused 1;".
std::string ranges_in(const std::string& script, uint32_t revision = kCurrentRevision) {
  const std::string tables =
      "CREATE TABLE t (id bigint, k bigint, v bigint, s text) FROM 'json:tail:t changes=upserts key=id';"
      "CREATE TABLE r (id bigint, lo bigint, hi bigint, s text) FROM 'json:tail:r changes=upserts key=id';";
  const auto inspect = [](JobSpec*) { return SourceSize(); };
  CompiledQuery query = compile_script(tables + script, inspect, {.shows_table = true, .revision = revision}).value();
  query.job.value().revision = {.number = revision};
  const LogicalPlan plan = bind_job(query.job.value()).value();
  std::string text;
  for (const LogicalNode& node : plan.nodes) {
    const auto* const join = dynamic_cast<const JoinVerb*>(node.verb.get());
    if (join == nullptr || !join->spec.range) continue;
    const JoinRange& range = *join->spec.range;
    absl::StrAppend(&text, range.sides[0].lower && range.sides[0].upper ? "2 bounds" : "1 bound",
                    range.unused_side ? absl::StrCat(", unused ", *range.unused_side) : "", ";");
  }
  return text;
}

TEST(WeightedRanges, ComeFromTheFirstComparisons) {
  const std::string pairs = "SELECT t.id, r.id AS other FROM t JOIN r ON ";
  EXPECT_EQ(ranges_in(pairs + "v BETWEEN lo AND hi + 1"), "2 bounds;");
  EXPECT_EQ(ranges_in(pairs + "k = r.id AND t.s < r.s AND v < lo"), "1 bound;");
  EXPECT_EQ(ranges_in(pairs + "t.id != r.id AND v < lo"), "1 bound;");
  EXPECT_EQ(ranges_in(pairs + "1 // (v - hi) = 0 AND v < lo"), "");
  EXPECT_EQ(ranges_in(pairs + "v BETWEEN lo AND hi", kRevision050), "");
}

TEST(WeightedRanges, ServeLeftSemiAndAntiJoins) {
  EXPECT_EQ(ranges_in("SELECT t.id, r.id AS other FROM t LEFT JOIN r ON v BETWEEN lo AND hi"), "2 bounds;");
  for (const char* test : {"EXISTS", "NOT EXISTS"})
    EXPECT_TRUE(ranges_in(absl::StrCat("SELECT id FROM t WHERE ", test, " (FROM r WHERE v BETWEEN lo AND hi)"))
                    .starts_with("2 bounds, unused"));
}

TEST(WeightedRanges, HaveAnUnusedSideOnlyIfNothingElseReadsIt) {
  const std::string from = " FROM t, (SELECT avg(v) AS mean FROM t) WHERE v > 1.9 * mean";
  EXPECT_EQ(ranges_in("SELECT id" + from), "1 bound, unused 1;");
  EXPECT_EQ(ranges_in("SELECT id, mean" + from), "1 bound;");
  EXPECT_EQ(ranges_in("SELECT id" + from + " AND k > mean"), "1 bound;");
  const std::string shared =
      "CREATE VIEW high AS SELECT id, mean" + from + "; COPY (SELECT id FROM high) TO 'json:a changes=weights';";
  EXPECT_EQ(ranges_in(shared + "SELECT max(id) FROM high"), "1 bound, unused 1;");
  EXPECT_EQ(ranges_in(shared + "SELECT max(mean) FROM high"), "1 bound;");
}
}  // namespace
}  // namespace rs::sql
