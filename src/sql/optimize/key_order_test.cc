#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "sql/compile.h"

namespace rs::sql {
namespace {
// Each table has the same columns. Those whose names begin with `log` only append, and `bag` has no key.
CompiledQuery with_shop_tables(const std::string& statements, uint32_t revision = kCurrentRevision) {
  std::string script;
  for (const std::string name : {"sales", "buyers", "sellers", "lands", "notes", "bag", "log1", "log2"}) {
    const char* const changes = name.starts_with("log") ? ""
                                : name == "bag"         ? " changes=weights"
                                                        : " changes=upserts key=id";
    absl::StrAppend(&script, "CREATE TABLE ", name,
                    " (id bigint, a bigint, b bigint, t timestamp) FROM 'json:tail:", name, changes, "';");
  }
  const auto inspect = [](JobSpec*) { return SourceSize(); };
  return compile_script(script + statements, inspect, {.revision = revision}).value();
}

// The joins of the first result in prefix notation, such as "join sales buyers".
std::string join_tree_of(const std::string& query, uint32_t revision = kCurrentRevision) {
  const std::string plan = with_shop_tables("EXPLAIN " + query, revision).explanation;
  std::vector<std::string> words;
  for (const absl::string_view line : absl::StrSplit(plan.substr(0, plan.find("as verbs")), '\n')) {
    const std::vector<std::string> parts = absl::StrSplit(line, absl::ByAnyChar(" :"), absl::SkipEmpty());
    if (!parts.empty() && (parts[0] == "join" || parts[0] == "scan"))
      words.push_back(parts[parts[0] == "join" ? 0 : 3]);
  }
  return absl::StrJoin(words, " ");
}

void expect_in_any_order(std::vector<std::string> tables, const std::string& condition, const std::string& wanted) {
  std::ranges::sort(tables);
  for (bool has_next = true; has_next; has_next = std::ranges::next_permutation(tables).found) {
    const std::string query = absl::StrCat("SELECT count(*) FROM ", absl::StrJoin(tables, ", "), " WHERE ", condition);
    EXPECT_EQ(join_tree_of(query), wanted) << query;
  }
}

constexpr const char* kSameLand = "buyers.a = sellers.a AND buyers.id = sales.a AND sellers.id = sales.b";

TEST(KeyOrder, JoinsOnUniqueKeysBeforeOtherEqualities) {
  expect_in_any_order({"sales", "buyers", "sellers"}, kSameLand, "join join sales buyers sellers");
}

TEST(KeyOrder, JoinsFilteredTablesFirst) {
  expect_in_any_order({"sales", "buyers", "sellers"}, absl::StrCat(kSameLand, " AND sellers.b = 1"),
                      "join join sales sellers buyers");
}

TEST(KeyOrder, JoinsTheTablesThatOthersReferToFirst) {
  expect_in_any_order({"sales", "buyers", "sellers", "lands"},
                      absl::StrCat(kSameLand, " AND lands.id = sellers.a AND lands.b = 1"),
                      "join join sales join sellers lands buyers");
}

TEST(KeyOrder, FollowsAKeyToItsRowsBeforeOtherEqualities) {
  expect_in_any_order({"sales", "buyers", "notes", "bag"},
                      "bag.b = sales.b AND sales.a = buyers.id AND notes.a = buyers.id",
                      "join bag join join notes buyers sales");
}

TEST(KeyOrder, TakesOtherEqualitiesInTheirWrittenOrder) {
  expect_in_any_order({"sales", "buyers", "bag"}, "sales.a = buyers.a AND bag.b = buyers.b",
                      "join bag join buyers sales");
  expect_in_any_order({"sales", "buyers", "bag"}, "bag.b = buyers.b AND sales.a = buyers.a",
                      "join join bag buyers sales");
}

TEST(KeyOrder, ComparesWithATotalLast) {
  expect_in_any_order({"sales", "buyers", "(SELECT avg(b) AS mean FROM notes)"},
                      "sales.b > mean AND sales.a = buyers.id", "join join sales buyers notes");
}

TEST(KeyOrder, KeepsTheWrittenOrderOfJoinsThatMayForget) {
  EXPECT_EQ(join_tree_of("SELECT count(*) FROM log2, log1, buyers WHERE log1.a = buyers.id AND log1.id = log2.id "
                         "AND log2.t BETWEEN log1.t AND log1.t + INTERVAL '1 minute'"),
            "join join log2 log1 buyers");
}

TEST(KeyOrder, KeepsTheWrittenOrderOfAppendedRows) {
  const std::string joins = " l JOIN buyers ON l.a = buyers.id JOIN sellers ON l.b = sellers.id WHERE sellers.b = 1";
  EXPECT_EQ(join_tree_of("SELECT count(*) FROM log1" + joins), "join join log1 buyers sellers");
  EXPECT_EQ(join_tree_of("SELECT count(*) FROM (FROM log1 UNION ALL FROM bag)" + joins),
            "join join log1 bag buyers sellers");
}

TEST(KeyOrder, KeepsTheWrittenOrderOfAnEarlierRevision) {
  const std::string query = absl::StrCat("SELECT count(*) FROM buyers, sellers, sales WHERE ", kSameLand);
  EXPECT_EQ(join_tree_of(query, kRevision050), "join join buyers sellers sales");
}

TEST(KeyOrder, IgnoresOtherResults) {
  const std::string view =
      absl::StrCat("CREATE VIEW v AS SELECT sales.id FROM sellers, buyers, sales WHERE ", kSameLand);
  const auto plan_beside = [&view](const std::string& other) {
    const std::string script = absl::StrCat(other, view, "; EXPLAIN FROM v");
    const std::string plan = with_shop_tables(script).explanation;
    const size_t begin = plan.find("write to standard output");
    return plan.substr(begin, plan.find("as verbs") - begin);
  };
  EXPECT_EQ(plan_beside("COPY (SELECT sales.t FROM sales, sellers WHERE sales.b = sellers.id AND sellers.b = 1) "
                        "TO 'json:other changes=weights';"),
            plan_beside(""));
}

TEST(KeyOrder, FindsTheKeyOfAResultInEitherInput) {
  for (const std::string table : {"buyers", "sellers"}) {
    const std::string query =
        absl::StrCat("SELECT ", table, ".id AS own, buyers.a FROM sellers JOIN buyers ON sellers.id = buyers.id");
    const std::string line = with_shop_tables("COPY (" + query + ") TO 'postgres://shop/both'").line();
    EXPECT_TRUE(absl::StrContains(line, "key=own")) << line;
  }
}
}  // namespace
}  // namespace rs::sql
