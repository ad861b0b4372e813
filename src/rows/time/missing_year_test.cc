#include "rows/time/missing_year.h"

#include <gtest/gtest.h>

#include <random>

#include "absl/time/time.h"
#include "rows/time/ambiguous_times.h"
#include "rows/value/times.h"

namespace rs::rows {
namespace {
int64_t random_time_until_2099(std::mt19937_64& random) {
  return (400 * 86'400 + static_cast<int64_t>(random() % 4'000'000'000)) * kSecondMicros;
}
std::string formatted_in_utc(const char* format, int64_t time) {
  return absl::FormatTime(format, absl::FromUnixMicros(time), absl::UTCTimeZone());
}

TEST(MissingYear, IsRestoredFrom364DaysBeforeTheDateToOneAfterIt) {
  std::mt19937_64 random(47);
  for (int i = 0; i < 50'000; ++i) {
    const int64_t time = random_time_until_2099(random);
    const int64_t written = time - kDayMicros + static_cast<int64_t>(random() % (365 * kDayMicros));
    const int64_t read = parse_time(formatted_in_utc("%b %e %T", time)).value().micros;
    ASSERT_EQ(in_inferred_year(read, written), time) << written;
  }
}

TEST(MissingYear, FollowsTheArrivalOnlyWithoutFiles) {
  constexpr int64_t kStart = 20'000 * kDayMicros, kLater = kStart + 900 * kDayMicros;
  const YearHint files{kStart, kStart}, live{kStart, kStart, true}, distant{kStart, kLater};
  const PartitionClock arrived{.latest = kLater}, piped{.floor = kLater}, of_file{.file_date = kStart};
  EXPECT_EQ(written_by(live, nullptr), kStart + 6 * kDayMicros);
  EXPECT_EQ(written_by(live, &arrived), kLater);
  EXPECT_EQ(written_by(live, &piped), kLater + 6 * kDayMicros);
  EXPECT_EQ(written_by(files, &arrived), kStart);
  EXPECT_EQ(written_by(distant, &of_file), kStart);
  EXPECT_EQ(written_by(distant, &arrived), std::nullopt);
  EXPECT_EQ(written_by({}, nullptr), std::nullopt);
}

TEST(AmbiguousTimes, EachDateInANumberIsFoundButNoRecentUnixTime) {
  std::mt19937_64 random(47);
  for (int i = 0; i < 20'000; ++i) {
    const int64_t time = random_time_until_2099(random);
    SCOPED_TRACE(time);
    for (const char* format : {"%y%m%d", "%d%m%y", "%m%d%y"})
      ASSERT_EQ(date_in_number(formatted_in_utc(format, time)), NumericDate::kShort);
    for (const char* format : {"%Y%m%d", "%Y%m%d%H%M", "%Y%m%d%H%M%S"})
      ASSERT_EQ(date_in_number(formatted_in_utc(format, time)), NumericDate::kLong);
    ASSERT_EQ(date_in_number(std::to_string(25'569 + time / kDayMicros) + ".25"), NumericDate::kDayNumber);
    ASSERT_TRUE(starts_with_clock(formatted_in_utc("%T", time)) && is_compact_clock(formatted_in_utc("%H%M%S", time)));
    for (const int64_t unit : {1, 1000, 1'000'000})
      ASSERT_EQ(date_in_number(std::to_string((time + 3000 * kDayMicros) / unit)), NumericDate::kNone);
  }
}
}  // namespace
}  // namespace rs::rows
