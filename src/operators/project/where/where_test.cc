// `where` on plain lines, by the current rules and by the released ones.
#include "operators/project/where/where.h"

#include <gtest/gtest.h>

#include "base/check.h"
#include "operators/drive_test.h"

namespace rs {
namespace {
VerbPtr where_verb(const std::string& condition, bool former) {
  const StatusOr<ParsedVerb> verb = parse_verb(Argv{"where", condition}, rules_of({.former_tables = former}));
  RS_CHECK(verb.ok(), "the condition is valid");
  return std::get<VerbPtr>(*verb);
}

std::string kept_by(const std::string& condition, std::string_view lines, bool former) {
  const Answer answer = drive(*where_verb(condition, former)->make(), lines);
  return answer.status.ok() ? answer.text : "refused";
}

TEST(WhereOnLines, OrdersByValueUnlessItReplaysARelease) {
  const struct {
    const char *condition, *lines, *now, *released;
  } cases[] = {{"1 >= 2026-03-01 10:30:00", "2026-03-01T09:00:00Z\n", "", "2026-03-01T09:00:00Z\n"},
               {"1 > 1000ms", "900ms\n1200ms\n", "1200ms\n", "900ms\n1200ms\n"},
               {"1 = 1s", "1000ms\n", "1000ms\n", ""},
               {"1 >= 01/01/2026", "12/31/2025\n", "refused", "12/31/2025\n"},
               {"1 < 0.01", "3.2e-120\n0.04\n", "3.2e-120\n", "refused"},
               {"1 < 5", "NA\n1\n", "1\n", "refused"},
               {"1 < 5", "word\n", "refused", "refused"},
               {"1 != 5", "NA\n-\n5.0\n", "NA\n", "NA\n"},
               {"json:.e != null", "{\"e\":{}}\n{\"e\":null}\n", "{\"e\":{}}\n", "refused"},
               {"json:.a ~ x", "{\"a\":\"x\",\"n\":NaN}\n", "{\"a\":\"x\",\"n\":NaN}\n", "refused"}};
  for (const auto& test : cases) {
    EXPECT_EQ(kept_by(test.condition, test.lines, false), test.now) << test.condition;
    EXPECT_EQ(kept_by(test.condition, test.lines, true), test.released) << test.condition;
  }
  EXPECT_EQ(kept_by("1 < 1e-100", "3.2e-120\n0.04\n", false), "3.2e-120\n");
}

TEST(WhereOnLines, IsStoredInTheOldestFormThatHasItsMeaning) {
  for (const char* condition : {"1=a", "1!=01234", "1~a"})
    EXPECT_EQ(where_verb(condition, false)->form(), Where::kForm);
  for (const char* condition : {"1<a", "1=5", "1=1s", "json:.a=b"}) {
    EXPECT_EQ(where_verb(condition, false)->form(), Where::kFormByValue) << condition;
    EXPECT_EQ(where_verb(condition, true)->form(), Where::kForm) << condition;
  }
}
}  // namespace
}  // namespace rs
