#include <gtest/gtest.h>

#include "worker/task_process.h"

namespace rs {
namespace {
TEST(TaskStart, OfANodeWithoutTlsIsStillRead) {
  const auto start = decode_start("\3job\6record\1\2\7unix:/n\7unix:/t\3log\1p\2n1");
  ASSERT_TRUE(start.ok()) << start.status();
  EXPECT_EQ(start->name, "n1");
  EXPECT_EQ(start->key_file, "");
}

TEST(TaskStart, WithoutLimitsOfTheLogHasTheUsualOnes) {
  const auto start = decode_start("\3job\6record\1\2\7unix:/n\7unix:/t\3log\1p\2n1\7\3key");
  ASSERT_TRUE(start.ok()) << start.status();
  EXPECT_EQ(start->key_file, "key");
  EXPECT_EQ(start->log_bytes, TaskStart().log_bytes);
}

TEST(TaskStart, OfANodeWithoutJobDirectoriesHasNone) {
  const auto start = decode_start("\3job\6record\1\2\7unix:/n\7unix:/t\3log\1p\2n1\7\3key\5\6");
  ASSERT_TRUE(start.ok()) << start.status();
  EXPECT_EQ(start->log_files, 6u);
  EXPECT_EQ(start->directory, "");
}

TEST(TaskStart, OfANodeWithoutMetricsHasLevelZero) {
  const std::string bytes = "\3job\6record\1\2\7unix:/n\7unix:/t\3log\1p\2n1\7\3key\5\6\3dir\1\3A=b";
  EXPECT_EQ(decode_start(bytes).value().node_level, 0u);
  EXPECT_EQ(decode_start(bytes + "\4").value().node_level, 4u);
  EXPECT_EQ(decode_start(bytes + "\4").value().connections, "");
  EXPECT_EQ(decode_start(bytes + "\5\2/c").value().connections, "/c");
}

TEST(TaskStart, OfAProcessThatMayContinueTellsWhereItEnds) {
  TaskStart start = decode_start("\3job\6record\1\2\7unix:/n\7unix:/t\3log\1p\2n1\7\3key\5\6\3dir\1\3A=b").value();
  EXPECT_FALSE(is_whole_start(encode_start(start)));
  start.may_continue = true;
  const std::string bytes = encode_start(start);
  for (size_t size = 0; size <= bytes.size(); ++size)
    EXPECT_EQ(is_whole_start(bytes.substr(0, size)), size == bytes.size());
  EXPECT_TRUE(decode_start(bytes).value().may_continue);
  EXPECT_EQ(decode_start(bytes).value().record, "record");
}
}  // namespace
}  // namespace rs
