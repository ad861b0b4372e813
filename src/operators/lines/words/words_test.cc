#include <gtest/gtest.h>

#include "operators/drive_test.h"

namespace rs {
namespace {
TEST(Words, EachBecomesALine) {
  const Answer answer = run_verb({"words"}, "a  b\tC\n\n \r\nd\xff\n", nullptr, true);
  EXPECT_EQ(answer.text, "a\nb\nC\nd\xff\n");
  EXPECT_TRUE(answer.keyed.empty()) << "the word is its own key";
}

TEST(Words, AnswersLikeAwk) {
  Dice dice(19);
  for (size_t round = 0; round < rounds(30); ++round) {
    const std::string text = random_lines(dice, "ab \t\v\f\r", 60);
    const std::string program =
        "BEGIN { FS = \"[ \\t\\n\\v\\f\\r]+\" } { for (i = 1; i <= NF; ++i) if ($i != \"\") print $i }";
    const std::string expected = run_program({"awk", program}, text);
    ASSERT_EQ(run_verb({"words"}, text).text, expected);
    ASSERT_EQ(run_verb({"words"}, text, &dice).text, expected);
  }
}
}  // namespace
}  // namespace rs
