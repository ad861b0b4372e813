// test/spark/patterns_checks.py compares what Java and RE2 match.
#include "format/text/java_regex.h"

#include <gtest/gtest.h>

#include <bitset>
#include <random>

#include "format/text/character_set.h"

namespace rs {
namespace {
std::string in_java(std::string_view expression, const JavaRegexOptions& options = {}) {
  const StatusOr<JavaRegex> regex = java_regex(expression, options);
  return regex.ok() ? regex->pattern : "refused: " + std::string(regex.status().message());
}

TEST(JavaRegex, SimplePatternsStayReadable) {
  for (const char* same : {R"(^/api/(v1|\d+)/\w*)", "[a-f]{2,3}?[^,]+", R"(\D\W)", R"(\p{L}+é)", "(?i)error"})
    EXPECT_EQ(in_java(same), same);
  EXPECT_EQ(in_java(R"([\x45\x65][\x52\x72])", {.unit = Regex::Unit::kBytes}), "(?i)er");
}

TEST(JavaRegex, SpellsOutWhatJavaReadsDifferently) {
  EXPECT_EQ(in_java(R"(a.\s$)"), R"(a[^\n][\t\n\f\r ]\z)");
  EXPECT_EQ(in_java("(?m)^a.$", {.one_line = true}), R"((?s)^a.\z)");
  EXPECT_EQ(in_java(R"((?m)\Aa$|^b|^$)"), R"((?md)\Aa$|^b|(?<![^\n])$)");
  EXPECT_EQ(in_java(R"(\bid\b)"), R"((?<!\w)id(?!\w))");
  EXPECT_EQ(in_java("((?i)k)k"), "[Kk\u212a]k");
  EXPECT_EQ(in_java(R"("{,2}[&&a]\Q.\E)"), R"(\"\{,2\}[\&a]\.)");
  EXPECT_EQ(in_java("(?U)a+b+?"), "a+?b+");
  EXPECT_EQ(in_java("[^a]", {.skips_invalid = true}), R"([^a\x{fffd}])");
}

TEST(JavaRegex, KeepsGroups) {
  const JavaRegex regex = java_regex(R"((?P<user_id>\d+)(?: (a*)|(b))?)", {.keeps_groups = true}).value();
  EXPECT_EQ(regex.pattern, R"((\d+)(?: (a*)|(b))?)");
  ASSERT_EQ(regex.groups.size(), 3U);
  EXPECT_TRUE(regex.groups[0].name == "user_id" && !regex.groups[0].is_optional);
  EXPECT_TRUE(regex.groups[1].is_optional && regex.groups[1].nullable);
  EXPECT_TRUE(regex.groups[2].is_optional && !regex.groups[2].nullable);
}

TEST(JavaRegex, RefusesWhatJavaLacks) {
  for (const char* without : {"a*(?i)+", "a)(b", "\\C", "a\\B", "^*", "(a*)*"})
    EXPECT_TRUE(in_java(without, {.keeps_groups = true}).starts_with("refused")) << without;
}

TEST(JavaRegex, KnowsWhereJavaIsSlowOrStopsEarly) {
  for (const char* fast : {"a.*b", R"((\d+\.){3}\d+)", "GET|POST"}) EXPECT_TRUE(java_regex(fast)->is_fast) << fast;
  for (const char* slow : {"(a*)*b", "(a|b)*c", ".*a", "a.*b.*c.*d"}) EXPECT_FALSE(java_regex(slow)->is_fast) << slow;
  for (const char* longest : {R"(\d+\.?)", "<.*>", " +$"}) EXPECT_TRUE(java_regex(longest)->is_longest) << longest;
  for (const char* other : {"a|ab", "a*(ab)?", "a?a?b?", "a+?"}) EXPECT_FALSE(java_regex(other)->is_longest) << other;
}

TEST(CharacterSet, AgreesWithBits) {
  std::mt19937 random(1);
  for (int round = 0; round < 500; ++round) {
    CharacterSet set;
    std::bitset<64> bits;
    for (int step = 0; step < 8; ++step) {
      const uint32_t first = random() % 50, last = first + random() % 12;
      const bool adds = random() % 2 == 0;
      set = adds ? set + CharacterSet(first, last) : set - CharacterSet(first, last);
      for (uint32_t bit = first; bit <= last; ++bit) bits[bit] = adds;
    }
    ASSERT_EQ(set.size(), bits.count());
    ASSERT_EQ(set.ranges().size(), (bits & ~(bits << 1)).count());
    for (uint32_t bit = 0; bit < 64; ++bit) ASSERT_EQ(set.has(bit), bits[bit]);
  }
}
}  // namespace
}  // namespace rs
