#include "engine/source/source_reports.h"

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

TEST(SourceReports, APauseHasTheHighestTimeAndEverySourceGetsTimeToResume) {
  const TaskSpec source{.outputs = {{.clock = ClockSpec{.idle_micros = 10}}}};
  SourceReports reports(2, 1);
  const auto intake_at = [&](int64_t micros) {
    PacerIntake intake{.idle_watermarks = reports.idle_watermarks()};
    reports.limit_pauses(source, micros * 1000, &intake);
    return std::pair(intake.idle_watermarks.at(0), intake.pauses.at(0).value_or(HighestTimes{0, 0}).any);
  };
  using Times = std::pair<int64_t, int64_t>;
  reports.set(0, {.times = {{.quiet_from = 50, .quiet_micros = 900}}, .highest = {{60, 60}}});
  reports.set(1, {.times = {{.quiet_from = 20, .quiet_micros = 900}}, .highest = {{30, 30}}});
  EXPECT_EQ(intake_at(100), Times(950, 60));
  reports.set(0, {.times = {{.lowest_active = 200}}, .highest = {{210, 210}}});
  EXPECT_EQ(intake_at(109), Times(kNoWatermark, 0));
  EXPECT_EQ(intake_at(110), Times(200, 0));
}
}  // namespace
}  // namespace rs
