#include "cli/testing/cases.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "cli/testing/report.h"
#include "io/memory_directory.h"
#include "io/sim/random.h"

namespace rs {
namespace {
TEST(JobCases, AnyTextGivesTestsOrAnErrorWithItsPlace) {
  const std::vector<std::string> keys = {"name", "now",  "input", "expect",  "steps", "wait",
                                         "from", "late", "error", "ordered", "[a]"};
  const std::vector<std::string> values = {"a", "~", "1", "2s", "2026-03-01", "[]", "{}", "[[a, b], c]", "true"};
  io::MemoryDirectory files;
  size_t accepted = 0;
  for (uint64_t seed = 0; seed < 3000; ++seed) {
    io::SimRandom random(seed, "cases");
    const std::function<std::string(int)> value = [&](int depth) -> std::string {
      if (depth > 0 && (depth > 3 || random.below(3) > 0)) return values[random.below(values.size())];
      std::string text = keys[random.below(keys.size())] + ": " + value(depth + 1);
      if (random.below(2) == 0) text += ", " + keys[random.below(keys.size())] + ": " + value(depth + 1);
      return depth == 0 || random.below(2) == 0 ? "[{" + text + "}]" : "{" + text + "}";
    };
    const std::string text = "tests: " + value(0);
    const StatusOr<std::vector<JobCase>> cases = parse_cases("t.yaml", text, &files);
    accepted += cases.ok();
    ASSERT_TRUE(cases.ok() || report_of(cases.status()).message.starts_with("t.yaml:")) << text << cases.status();
  }
  EXPECT_GT(accepted, 100U);
}

TEST(JobCases, JsonIsComparedWithoutSpacesOrOrderButWithAllDigits) {
  EXPECT_EQ(row_difference(R"({"a": "x, y", "b": [1, 2]})", R"({"b":[1,2],"a":"x, y"})", false, true), "");
  for (const char* other : {R"({"a":"x,y"})", R"({"a":"x, y","b":1})", R"({"b":"x, y"})"})
    EXPECT_NE(row_difference(R"({"a": "x, y"})", other, false, true), "") << other;
  EXPECT_NE(row_difference(R"({"n":9007199254740993.0})", R"({"n":9007199254740992.0})", false, true), "");
}
}  // namespace
}  // namespace rs
