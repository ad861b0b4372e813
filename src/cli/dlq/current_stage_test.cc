#include "cli/dlq/current_stage.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/check.h"

namespace rs {
namespace {
uint32_t stage_after(const std::vector<std::string>& texts, uint32_t stage) {
  std::vector<JobSpec> versions;
  for (const std::string& text : texts) {
    StatusOr<JobSpec> job = parse_job(text);
    RS_CHECK(job.ok(), "the test's job is valid");
    versions.push_back(*std::move(job));
  }
  return current_stage(versions, stage);
}

TEST(CurrentStage, AProgramIsFoundAfterFiltersWereAddedOrRemoved) {
  EXPECT_EQ(stage_after({"grep a | ./p"}, 2), 2U);
  EXPECT_EQ(stage_after({"grep a | ./p"}, 3), 0U);
  EXPECT_EQ(stage_after({"./p", "grep a | ./fixed"}, 1), 2U);
  EXPECT_EQ(stage_after({"./p", "grep a | ./fixed"}, 2), 2U);
  EXPECT_EQ(stage_after({"grep a | ./p | ./q", "./p | grep b | ./q"}, 3), 3U);
}

TEST(CurrentStage, NoStageIsSkippedOrRepeatedAfterStagesHaveMoved) {
  EXPECT_EQ(stage_after({"./a | ./b", "./b | ./c"}, 2), 0U);
  EXPECT_EQ(stage_after({"./p | grep x", "grep x | ./p"}, 1), 0U);
  EXPECT_EQ(stage_after({"replace a b | ./p", "./p | replace a b"}, 2), 0U);
  EXPECT_EQ(stage_after({"./a | ./b", "./b | ./a"}, 1), 1U);
}

TEST(CurrentStage, AnAmbiguousStageIsUnknown) {
  EXPECT_EQ(stage_after({"./p | ./q", "grep a | ./p | ./q"}, 2), 0U);
  EXPECT_EQ(stage_after({"./p", "./p | ./q"}, 1), 0U);
  EXPECT_EQ(stage_after({"./p", "grep a"}, 1), 0U);
}
}  // namespace
}  // namespace rs
