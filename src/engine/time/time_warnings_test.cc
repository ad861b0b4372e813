#include "engine/time/time_warnings.h"

#include <gtest/gtest.h>

#include "base/time.h"

namespace rs {
namespace {
TEST(TimeWarnings, TheFirstComesAtOnceAndFurtherOnesOnceAMinute) {
  TimeWarnings warnings;
  EXPECT_TRUE(warnings.update({}, 0).empty());
  EXPECT_TRUE(warnings.update({.late_rows = 1}, kSecond).at(0).starts_with("1 row has been dropped as late"));
  EXPECT_TRUE(warnings.update({.late_rows = 5}, 60 * kSecond).empty());
  EXPECT_TRUE(warnings.update({.late_rows = 5, .ahead_rows = 2}, 60 * kSecond).at(0).starts_with("2 rows are dated"));
  EXPECT_TRUE(warnings.update({.late_rows = 5, .ahead_rows = 2}, 61 * kSecond).at(0).starts_with("5 rows have"));
  EXPECT_TRUE(warnings.update({.late_rows = 5, .ahead_rows = 2}, 900 * kSecond).empty());
}

TEST(TimeWarnings, OnlyARecentPauseIsBlamed) {
  TimeWarnings warnings;
  warnings.update({.is_idle = true}, 0);
  EXPECT_TRUE(warnings.update({1, 0, LateCause::kDisorder}, kSecond).at(0).ends_with("idle=off"));
  EXPECT_TRUE(
      warnings.update({2, 0, LateCause::kDisorder}, 90 * kSecond).at(0).ends_with("delay= on the window or join"));
}

TEST(TimeWarnings, ADisconnectedShipperIsNamedOnceAMinute) {
  TimeWarnings warnings;
  EXPECT_NE(warnings.update({.disconnected = "web1"}, 0).at(0).find("shipper of web1"), std::string::npos);
  EXPECT_TRUE(warnings.update({.disconnected = "web1"}, 59 * kSecond).empty());
  EXPECT_EQ(warnings.update({.disconnected = "web1"}, 60 * kSecond).size(), 1U);
}
}  // namespace
}  // namespace rs
