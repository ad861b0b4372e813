#include "streams/parts.h"

#include <gtest/gtest.h>

#include "base/error.h"

namespace rs::streams {
namespace {
using PartOutcome = storage::Appended::Outcome;

TEST(StagedParts, TakesPartsInOrderAndIgnoresRepeats) {
  StagedParts parts(10'000);
  EXPECT_EQ(parts.stage({}, 1, "b", 0).value(), PartOutcome::kRestart);
  for (const uint32_t part : {0u, 1u, 0u, 1u})
    EXPECT_EQ(parts.stage({}, part, part == 0 ? "a" : "b", 0).value(), PartOutcome::kStaged);
  EXPECT_EQ(*parts.before({}, 2).value().at(1), "b");
  EXPECT_EQ(parts.before({}, 1), std::nullopt);
  EXPECT_EQ(parts.stage({}, 0, "other", 0).value(), PartOutcome::kRestart);
  EXPECT_EQ(parts.bytes(), 0u);
}

TEST(StagedParts, IsBoundedAndFreesIdleAppends) {
  StagedParts parts(10'000);
  const std::string text(6'000, 'a');
  ASSERT_TRUE(parts.stage({.sequence = 1}, 0, text, 0).ok());
  parts.drop_idle(StagedParts::kIdleNs - 1);
  EXPECT_EQ(error_id(parts.stage({.sequence = 2}, 0, text, 0).status()), ErrorId::kStreamBusy);
  parts.drop_idle(StagedParts::kIdleNs);
  EXPECT_TRUE(parts.stage({.sequence = 2}, 0, text, 0).ok());
  EXPECT_EQ(parts.before({.sequence = 1}, 1), std::nullopt);
}

TEST(StagedParts, TheOldestAppendAlwaysGetsMemory) {
  StagedParts parts(10'000);
  const std::string text(4'000, 'a');
  for (const uint64_t sequence : {2, 1}) ASSERT_TRUE(parts.stage({.sequence = sequence}, 0, text, 0).ok());
  EXPECT_EQ(error_id(parts.stage({.sequence = 1}, 1, text, 0).status()), ErrorId::kStreamBusy);
  EXPECT_EQ(parts.stage({.sequence = 2}, 1, text, 0).value(), PartOutcome::kStaged);
  EXPECT_EQ(parts.stage({.sequence = 1}, 1, text, 0).value(), PartOutcome::kRestart);
}
}  // namespace
}  // namespace rs::streams
