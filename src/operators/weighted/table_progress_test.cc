#include "operators/weighted/table_progress.h"

#include <gtest/gtest.h>

#include "base/broken.h"

namespace rs::weighted {
namespace {
// Times of rows are below 1,000, and times of epochs begin there.
class TableProgressTest : public testing::Test {
 protected:
  static constexpr int64_t kDelay = 10, kIdle = 500;
  int64_t release_caught_up(int64_t now) { return table_.release(now, now); }

  TableProgress table_{kDelay, kIdle};
};

TEST_F(TableProgressTest, EventsWaitUntilTheVersionsHavePassedThemByTheDelay) {
  EXPECT_EQ(release_caught_up(1000), kNoWatermark);
  table_.add_versions(100, 1001);
  EXPECT_EQ(release_caught_up(1001), 90);
}

TEST_F(TableProgressTest, ATableThatHasEndedReleasesAll) {
  table_.add_waiting(100, 1000);
  EXPECT_EQ(table_.release(kEndOfTime, 1001), kEndOfTime);
  EXPECT_EQ(table_.next_release(), kEndOfTime);
}

TEST_F(TableProgressTest, ATableThatIsBehindReleasesOnlyEventsFromBeforeItWasLastRead) {
  table_.add_waiting(50, 1000);
  table_.add_waiting(70, 1002);
  table_.add_versions(100, 1003);
  EXPECT_EQ(table_.release(0, 1003), kNoWatermark);
  EXPECT_EQ(table_.release(1001, 1004), 51);
  EXPECT_EQ(table_.next_release(), 1002) << "an epoch has to tell whether the table has been read since";
  EXPECT_EQ(release_caught_up(1005), 90);
}

TEST_F(TableProgressTest, OneVersionFromTheFutureDoesNotReleaseLaterEvents) {
  table_.add_versions(900, 1000);
  EXPECT_EQ(release_caught_up(1000), 890);
  table_.add_versions(100, 1001);
  EXPECT_EQ(release_caught_up(1001), 90);
}

TEST_F(TableProgressTest, AQuietTableReleasesEachEventAfterTheIdleTime) {
  table_.add_waiting(200, 1000);
  table_.add_versions(100, 1100);
  table_.add_waiting(300, 1200);
  EXPECT_EQ(release_caught_up(1599), 90);
  EXPECT_EQ(table_.next_release(), 1600);
  EXPECT_EQ(table_.release(1599, 5000), 90) << "only the time in which the table was read counts";
  EXPECT_EQ(release_caught_up(1600), 201);
  EXPECT_EQ(table_.next_release(), 1700);
  EXPECT_EQ(release_caught_up(1700), 301);
  EXPECT_EQ(table_.next_release(), kEndOfTime);
}

TEST_F(TableProgressTest, OldVersionsDoNotEndTheQuiet) {
  table_.add_versions(100, 1000);
  table_.add_waiting(200, 1000);
  table_.add_versions(100, 1400);
  EXPECT_EQ(release_caught_up(1500), 201);
}

TEST_F(TableProgressTest, WithoutAnIdleTimeEventsWaitForVersions) {
  TableProgress table(kDelay, 0);
  table.add_waiting(200, 1000);
  EXPECT_EQ(table.release(9000, 9000), kNoWatermark);
  EXPECT_EQ(table.next_release(), kEndOfTime);
}

TEST_F(TableProgressTest, ArrivalsThatAreMergedAreNotReleasedEarly) {
  for (int64_t i = 0; i < 2000; ++i) table_.add_waiting(i, 1000 + i);
  EXPECT_LE(release_caught_up(1000 + 1500 + kIdle), 1501);
  EXPECT_EQ(release_caught_up(1000 + 1999 + kIdle), 2000);
}

TEST_F(TableProgressTest, WithoutTheRuleNoEventWaits) {
  const ScopedVariant variant(Variant::kTableNotAwaited);
  EXPECT_EQ(table_.release(0, 1000), kEndOfTime);
}
}  // namespace
}  // namespace rs::weighted
