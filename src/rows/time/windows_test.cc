#include "rows/time/windows.h"

#include <gtest/gtest.h>

#include <random>
#include <string>

#include "base/watermark.h"
#include "rows/expr/caret.h"
#include "rows/value/times.h"

namespace rs::rows {
namespace {
// The first window of a time, as text.
std::string window_at(const FixedWindows& windows, std::string_view time) {
  WindowAssigner assigner(windows);
  const int64_t window = assigner.pane_of(parse_time(time).value().micros).first_window;
  char text[2 * kMaxTimeText];
  char* const middle = print_time(assigner.window_start(window), text);
  *middle = ' ';
  return {text, print_time(assigner.window_end(window), middle + 1)};
}

FixedWindows tumbling(int64_t size, std::string_view zone = "UTC", bool months = false) {
  return {size, size, months, load_zone(zone).value()};
}

TEST(FixedWindows, FollowTheCalendar) {
  EXPECT_EQ(window_at(tumbling(kMinuteMicros), "1969-12-31T23:59:30Z"), "1969-12-31T23:59:00Z 1970-01-01T00:00:00Z");
  EXPECT_EQ(window_at(tumbling(kWeekMicros), "2026-03-01T23:00:00Z"), "2026-02-23T00:00:00Z 2026-03-02T00:00:00Z");
  EXPECT_EQ(window_at(tumbling(3, "+01:00", true), "2026-03-31T23:00:00Z"),
            "2026-03-31T23:00:00Z 2026-06-30T23:00:00Z");
}

TEST(FixedWindows, DaysHave23Or25HoursWhenTheClocksChange) {
  const FixedWindows days = tumbling(kDayMicros, "Europe/Oslo");
  EXPECT_EQ(window_at(days, "2026-03-29T12:00:00Z"), "2026-03-28T23:00:00Z 2026-03-29T22:00:00Z");
  EXPECT_EQ(window_at(days, "2026-10-25T01:30:00Z"), "2026-10-24T22:00:00Z 2026-10-25T23:00:00Z");
  EXPECT_EQ(window_at(days, "2090-07-01T12:00:00Z"), "2090-06-30T22:00:00Z 2090-07-01T22:00:00Z");
  // In Havana midnight itself is skipped in spring, and repeated in autumn.
  const FixedWindows havana = tumbling(kDayMicros, "America/Havana");
  EXPECT_EQ(window_at(havana, "2022-03-13T05:00:00Z"), "2022-03-13T05:00:00Z 2022-03-14T04:00:00Z");
  EXPECT_EQ(window_at(havana, "2022-11-06T05:00:00Z"), "2022-11-06T04:00:00Z 2022-11-07T05:00:00Z");
}

TEST(FixedWindows, AnUnknownZoneGetsASuggestion) {
  for (const char* typed : {"europe/oslo", "Oslo", "Asia/Oslo"})
    EXPECT_EQ(placed_error(load_zone(typed).status()).value().next, "write zone=Europe/Oslo");
  for (const char* typed : {"", "localtime", "/etc/localtime", "../zoneinfo/UTC", "Mars/Olympus"})
    EXPECT_FALSE(load_zone(typed).ok()) << typed;
}

TEST(FixedWindows, APaneLiesInExactlyTheWindowsThatContainItsTimes) {
  std::mt19937_64 random(1);
  const Zone zones[] = {{},
                        load_zone("Europe/Oslo").value(),
                        load_zone("Australia/Lord_Howe").value(),
                        load_zone("Pacific/Apia").value()};
  for (int round = 0; round < 20'000; ++round) {
    const auto below = [&](size_t limit) { return static_cast<int64_t>(random() % limit); };
    FixedWindows windows{.months = round % 7 == 0, .zone = zones[round % 4]};
    const int64_t unit = windows.months ? 1 : 10 * kMinuteMicros;
    windows.step = (1 + below(20)) * unit;
    windows.size = windows.step + below(3) * below(100) * unit;
    if (round % 3 == 0) {
      windows.offset_micros = (below(19) - 9) * (windows.months ? kDayMicros : windows.step / 10);
      windows.offset_months = windows.months ? below(2) * (windows.step - 1) : 0;
    }
    ASSERT_TRUE(windows.is_valid());
    const std::vector<ZoneChange>& changes = windows.zone.changes;
    const int64_t near = changes.empty() ? 0 : changes[random() % changes.size()].at_seconds * kSecondMicros;
    const int64_t time = near + (below(48) - 24) * 10 * kMinuteMicros - below(2);

    WindowAssigner assigner(windows);
    const Pane pane = assigner.pane_of(time);
    ASSERT_TRUE(pane.begin <= time && time < pane.end) << round;
    ASSERT_EQ(assigner.pane_number(pane.begin), pane.number);
    ASSERT_EQ(assigner.pane_number(pane.end - 1), pane.number);
    for (const int64_t window : {pane.first_window - 1, pane.first_window, pane.last_window, pane.last_window + 1}) {
      const int64_t start = assigner.window_start(window), end = assigner.window_end(window);
      ASSERT_EQ(start <= time && time < end, window >= pane.first_window && window <= pane.last_window) << round;
      ASSERT_LE(end - start, windows.longest_micros());
    }
    ASSERT_EQ(assigner.first_open_window(time), pane.first_window);
    ASSERT_LT(assigner.first_open_window(kNoWatermark), pane.first_window);
    ASSERT_GT(assigner.first_open_window(kEndOfTime), pane.last_window);
  }
}
}  // namespace
}  // namespace rs::rows
