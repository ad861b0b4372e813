#include "storage/start.h"

#include <gtest/gtest.h>

#include <random>

#include "base/error.h"
#include "base/time_text.h"

namespace rs::storage {
namespace {
TEST(Start, IsAWordATimeOrAnAge) {
  const Info info{.range = {10, 90}, .offset_at_time = 40};
  EXPECT_EQ(parse_start("oldest")->offset_in(info), 10u);
  EXPECT_EQ(parse_start("latest")->offset_in(info), 90u);
  EXPECT_EQ(parse_start("latest")->time_ns(5), std::nullopt);
  EXPECT_EQ(parse_start("1.5m")->time_ns(100 * kSecond), 10 * kSecond);
  EXPECT_EQ(parse_start("1970-01-01T00:01")->time_ns(5), 60 * kSecond);
  EXPECT_EQ(parse_start("2s")->owner_time_ns(), -2 * kSecond);
  EXPECT_EQ(parse_start("10m")->offset_in(info), 40u);
  for (const char* bad : {"", "10", "-1m", "m", "1e3s", "now", "101000d"})
    EXPECT_EQ(error_id(parse_start(bad).status()), ErrorId::kBadValue) << bad;
}

TEST(Start, TimesFollowIso8601) {
  for (const char* noon : {"2024-02-29T12:00", "2024-02-29 12:00:00Z", "2024-02-29T13:30:00.000+01:30",
                           "2024-02-29T07:00-05", "2024-03-01T01:00+1300"})
    EXPECT_EQ(time_text(parse_time_ns(noon).value_or(0)), "2024-02-29T12:00:00.000Z") << noon;
  for (const char* bad : {"2023-02-29", "2024-00-10", "1969-12-31", "2200-01-01", "2024-1-1", "2024-01-01T24:00",
                          "2024-01-01T12", "2024-01-01T12:00:00.", "2024-01-01T12:00Zx", "2024-01-01T12:00+1"})
    EXPECT_EQ(parse_time_ns(bad), std::nullopt) << bad;
}

TEST(Start, ReadsEveryTimeThatIsPrinted) {
  std::mt19937_64 random(1);
  for (int i = 0; i < 2'000; ++i) {
    const auto ns = static_cast<int64_t>(random() % 7'000'000'000'000) * kMillisecond;
    ASSERT_EQ(parse_time_ns(time_text(ns)), ns) << time_text(ns);
  }
}

TEST(Retention, HasAnAgeASizeOrBoth) {
  EXPECT_EQ(parse_retention({"1w"}).value(), kDefaultRetention);
  EXPECT_EQ(retention_text(parse_retention({"10GB", "36h"}).value()), "36h, 10GB");
  EXPECT_EQ(retention_text(parse_retention({"1.5GiB"}).value()), "1536MiB");
  EXPECT_EQ(retention_text(parse_retention({"forever"}).value()), "forever");
  const std::vector<std::string> refused[] = {{"0s"}, {"7"}, {"1d", "2d"}, {"1MB", "2MB"}, {"forever", "1d"}};
  for (const auto& limits : refused)
    EXPECT_EQ(error_id(parse_retention(limits).status()), ErrorId::kBadValue) << limits[0];
}

TEST(StreamName, IsShortAndPlain) {
  EXPECT_TRUE(check_stream_name("Web-1_a.log").ok());
  for (const std::string& bad : std::vector<std::string>{"", ".a", "a/b", "stream:a", "ä", std::string(101, 'a')})
    EXPECT_EQ(error_id(check_stream_name(bad)), ErrorId::kStreamName) << bad;
}
}  // namespace
}  // namespace rs::storage
