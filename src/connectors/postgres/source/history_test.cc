#include "connectors/capture/history.h"

#include <gtest/gtest.h>

namespace rs::postgres {
namespace {
// Streams the commits and a keepalive to a job whose position is 100, from a slot at 50.
Overlap::Verdict verdict_on(const std::vector<CommitMark>& commits, Lsn keepalive, std::optional<CommitMark> last) {
  using Kind = StreamMessage::Kind;
  std::vector<StreamMessage> messages;
  for (const CommitMark& commit : commits) {
    messages.push_back({.kind = Kind::kBegin, .lsn = commit.lsn, .time = commit.time});
    messages.push_back({Kind::kCommit, commit.lsn + 5});
  }
  messages.push_back({Kind::kKeepalive, keepalive});
  Overlap overlap(50, 100, last);
  for (const StreamMessage& message : messages)
    if (const Overlap::Verdict verdict = overlap.take(message); verdict != Overlap::Verdict::kOpen) return verdict;
  return Overlap::Verdict::kOpen;
}

TEST(PostgresHistoryTest, TheOverlapMustEndWithTheLastTransactionOfTheJob) {
  using enum Overlap::Verdict;
  EXPECT_EQ(verdict_on({{60, 1}, {80, 2}}, 100, {{80, 2}}), kSame);
  EXPECT_EQ(verdict_on({{60, 1}, {80, 2}}, 99, {{80, 2}}), kOpen);
  EXPECT_EQ(verdict_on({{80, 2}, {100, 3}}, 0, {{80, 2}}), kSame);
  EXPECT_EQ(verdict_on({{80, 3}}, 100, {{80, 2}}), kDiverged);
  EXPECT_EQ(verdict_on({{60, 1}}, 100, {{80, 2}}), kDiverged);
  EXPECT_EQ(verdict_on({}, 100, {{40, 2}}), kSame);
  EXPECT_EQ(verdict_on({{90, 3}}, 100, {{40, 2}}), kDiverged);
  EXPECT_EQ(verdict_on({{90, 3}}, 100, std::nullopt), kSame);
}

TEST(PostgresHistoryTest, AnUnfinishedTransactionMustComeNext) {
  using enum Overlap::Verdict;
  EXPECT_EQ(verdict_on({{80, 1}, {120, 2}}, 0, {{120, 2}}), kSame);
  EXPECT_EQ(verdict_on({{80, 1}}, 120, {{120, 2}}), kOpen);
  EXPECT_EQ(verdict_on({{80, 1}}, 121, {{120, 2}}), kDiverged);
  EXPECT_EQ(verdict_on({{110, 3}}, 0, {{120, 2}}), kDiverged);
}
}  // namespace
}  // namespace rs::postgres
