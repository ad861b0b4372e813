#include "engine/source_reports.h"

#include <gtest/gtest.h>

namespace rs {
namespace {
TEST(SourceReports, OnlyAReportAboutTheOpenEpochOpensOrFillsIt) {
  SourceReports reports(2, 1);
  reports.set(1, {.epoch = Epoch(3), .has_input = true, .full = true});
  EXPECT_TRUE(reports.has_input(Epoch(3)) && reports.is_full(Epoch(3)));
  EXPECT_FALSE(reports.has_input(Epoch(4)) || reports.is_full(Epoch(4)));
}

TEST(SourceReports, TheInputEndsWhenEverySourceHasSaidSo) {
  SourceReports reports(2, 1);
  reports.set(0, {.ended = true});
  EXPECT_FALSE(reports.has_ended());
  reports.set(1, {.ended = true});
  EXPECT_TRUE(reports.has_ended());
}

TEST(SourceReports, AnIdleSourceFollowsActivePartitionsAndThenTheClock) {
  using Watermarks = std::vector<int64_t>;
  SourceReports reports(3, 2);
  reports.set(0, {.times = {{.lowest_active = 50}, {.quiet_from = 10, .quiet_micros = 900}}});
  reports.set(1, {.times = {{.lowest_active = 40}, {}}});
  EXPECT_EQ(reports.idle_watermarks(), (Watermarks{kNoWatermark, kNoWatermark})) << "one source has not reported";
  reports.set(2, {.times = {{}, {}}});
  EXPECT_EQ(reports.idle_watermarks(), (Watermarks{40, 40}));
  reports.set(0, {.times = {{.quiet_from = 50, .quiet_micros = 900}, {}}});
  reports.set(1, {.times = {{.quiet_from = 40, .quiet_micros = 7}, {}}});
  EXPECT_EQ(reports.idle_watermarks(), (Watermarks{57, 57})) << "the highest time, plus the shortest silence";
}
}  // namespace
}  // namespace rs
