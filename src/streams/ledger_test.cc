#include "streams/ledger.h"

#include <gtest/gtest.h>

namespace rs::streams {
namespace {
TEST(Ledger, ACheckpointKeepsWritersKeysAndFences) {
  Ledger ledger({.end = 10});
  const storage::WriterId open{{1, 1}, 2}, closed{{2, 2}, 1};
  ledger.apply(WriterOpened{1, open, "job"});
  ledger.apply(WriterOpened{1, closed, "done"});
  ledger.apply(Lines{.time_ns = 2, .bytes = 4, .lines = 1, .writer = open.id, .sequence = 1, .token = "kept"});
  ledger.apply(Lines{.time_ns = 3, .bytes = 2, .lines = 1, .writer = closed.id, .sequence = 1, .token = "freed"});
  ledger.apply(Lines{.time_ns = 4, .bytes = 6, .lines = 2, .key = {3, 3}});
  ledger.apply(WriterClosed{5, closed});
  const Ledger next(ledger.checkpoint());
  EXPECT_EQ(next.end(), 22u);
  EXPECT_EQ(next.writer(open.id)->token, "kept");
  EXPECT_EQ(next.writer(open.id)->receipt.offset, 10u);
  EXPECT_TRUE(next.writer(closed.id)->closed && next.writer(closed.id)->token.empty());
  EXPECT_EQ(next.key({3, 3})->offset, 16u);
}

TEST(Ledger, AClosedWriterExpiresAndAnOpenOneDoesNot) {
  Ledger ledger({});
  for (const uint64_t id : {1, 2}) ledger.apply(WriterOpened{0, {{id, id}, 1}, "job"});
  ledger.apply(WriterClosed{0, {{1, 1}, 1}});
  ledger.advance(kClosedWriterLifetimeNs);
  EXPECT_EQ(ledger.checkpoint().writers.size(), 2u);
  ledger.advance(100 * kClosedWriterLifetimeNs);
  EXPECT_EQ(ledger.checkpoint().writers.size(), 1u);
  EXPECT_NE(ledger.writer({2, 2}), nullptr);
}

TEST(Ledger, KeysAndTemporaryWritersExpireAfterADay) {
  Ledger ledger({});
  ledger.apply(WriterOpened{0, {{1, 1}, 1}, "command", true});
  ledger.apply(WriterOpened{0, {{2, 2}, 1}, "job"});
  ledger.apply(Lines{.key = {3, 3}});
  ledger.advance(kKeyLifetimeNs);
  EXPECT_EQ(ledger.checkpoint().writers.size(), 2u);
  EXPECT_NE(ledger.key({3, 3}), nullptr);
  ledger.advance(kKeyLifetimeNs + 1);
  EXPECT_EQ(ledger.checkpoint().writers.at(0).label, "job");
  EXPECT_EQ(ledger.writer({1, 1}), nullptr);
  EXPECT_EQ(ledger.key({3, 3}), nullptr);
  EXPECT_EQ(ledger.advance(5), kKeyLifetimeNs + 1) << "time never goes backward";
}

TEST(Ledger, KeepsOnlyTheLatestKeysAndPartitions) {
  KeyTable keys(kKeyLifetimeNs, {});
  for (uint64_t i = 0; i <= kMaxKeys; ++i) keys.add({{1, i}});
  EXPECT_EQ(keys.find({1, 0}), nullptr);
  EXPECT_NE(keys.find({1, 1}), nullptr);
  Ledger ledger({});
  for (int64_t i = 0; i < 300; ++i) ledger.apply(Lines{.time_ns = i, .label = std::to_string(i)});
  ASSERT_EQ(ledger.partitions().size(), kMaxPartitions);
  EXPECT_EQ(ledger.partitions().front().label, "299");
  EXPECT_EQ(ledger.partitions().back().label, "44");
}
}  // namespace
}  // namespace rs::streams
