#include <gtest/gtest.h>

#include "base/error.h"
#include "operators/drive_test.h"

namespace rs {
namespace {
TEST(Transform, WritesColumnsInTheirOrder) {
  EXPECT_EQ(run_verb({"transform", "csv:3,1"}, "a,b,c\nx\n\n1,2,3,4\n").text, "c,a\n,x\n,\n3,1\n");
  EXPECT_EQ(run_verb({"transform", "csv:1,1"}, "\"a\"\n").text, "a,a\n");
}

TEST(Transform, RepeatsAColumn) { EXPECT_EQ(run_verb({"transform", "csv:3,1,3"}, "a,b,c\n").text, "c,a,c\n"); }

TEST(Transform, QuotesWhereNeeded) {
  EXPECT_EQ(run_verb({"transform", "csv:1,2"}, "\"a,b\",\"c\"\"d\"\n").text, "\"a,b\",\"c\"\"d\"\n");
  EXPECT_EQ(run_verb({"transform", "csv:2"}, "x,\"plain\"\n").text, "plain\n");
}

TEST(Transform, DropsTheMarkAndKeepsCarriageReturns) {
  EXPECT_EQ(run_verb({"transform", "csv:2,1"}, "\xEF\xBB\xBF\"id\",name\r\n1,\"x\"\r\n").text, "name,id\r\nx,1\r\n");
}

TEST(Transform, FailsOnHalfARecord) {
  const Answer answer = run_verb({"transform", "csv:1"}, "ok,1\nbad,\"open\n");
  EXPECT_EQ(error_id(answer.status), ErrorId::kBrokenCsv);
  EXPECT_EQ(report_of(answer.status).details[0].second, "bad,\"open");
}

TEST(Transform, HandsOnKeys) {
  Dice dice(29);
  const std::string text = random_lines(dice, "ab,", 200);
  const Answer whole = run_verb({"transform", "csv:2"}, text, nullptr, true);
  EXPECT_EQ(whole.keyed.size(), 200u);
  EXPECT_EQ(run_verb({"transform", "csv:2"}, text, &dice, true).keyed, whole.keyed);
}
}  // namespace
}  // namespace rs
