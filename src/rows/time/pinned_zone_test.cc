#include "rows/time/pinned_zone.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "absl/time/time.h"

namespace rs::rows {
namespace {
TEST(PinnedZone, AgreesWithTheSystemsDatabaseAroundEachChange) {
  for (const char* name : {"Europe/Oslo", "America/New_York", "Australia/Lord_Howe", "Pacific/Apia"}) {
    absl::TimeZone system;
    ASSERT_TRUE(absl::LoadTimeZone(name, &system));
    const Zone zone = load_zone(name).value();
    ASSERT_FALSE(zone.changes.empty());
    for (const ZoneChange& change : zone.changes) {
      for (const int64_t distance : {-3601, -3600, -1801, -1, 0, 1, 1799, 1800, 3599, 3600}) {
        const int64_t time = change.at_seconds + distance, wall = time + change.offset_seconds;
        ASSERT_EQ(offset_at_time(zone, time), system.At(absl::FromUnixSeconds(time)).offset) << name << time;
        const absl::TimeZone::TimeInfo info = system.At(absl::CivilSecond(1970) + wall);
        ASSERT_EQ(offset_at_wall_time(zone, wall), wall - absl::ToUnixSeconds(std::max(info.pre, info.post)))
            << name << wall;
      }
    }
    EXPECT_EQ(offset_at_time(zone, -1), std::nullopt);
  }
}
}  // namespace
}  // namespace rs::rows
