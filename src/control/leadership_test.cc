#include "control/leadership.h"

#include <gtest/gtest.h>

namespace rs {
namespace {
using Act = Leadership::Act;
const Uuid kRing[] = {{1, 0}, {2, 0}, {3, 0}, {4, 0}};

std::vector<HeardMember> members(size_t heard, int64_t failed_ns = 0) {  // of four
  std::vector<HeardMember> all;
  for (size_t i = 0; i < 4; ++i) all.push_back({kRing[i], i < heard, i < heard ? 0 : failed_ns});
  return all;
}
LeaderKey held(const Uuid& node, uint64_t revision) { return {node, io::Revision(revision), io::Revision(revision)}; }
LeaderKey gone(uint64_t revision) { return {.at = io::Revision(revision)}; }

TEST(Leadership, TakesTheKeyOnlyWhenItIsGone) {
  Leadership node(kRing[1]);
  EXPECT_EQ(node.decide(kSecond, members(4)), Act::kNone) << "it does not know yet";
  node.take(held(kRing[0], 5), 0);
  EXPECT_EQ(node.decide(3600 * kSecond, members(4)), Act::kNone);
  EXPECT_EQ(node.decide(3600 * kSecond, {{kRing[1], true}, {kRing[0], false}}), Act::kNone)
      << "membership is a hint, the key decides";
  node.take(gone(6), kSecond);
  EXPECT_EQ(node.decide(kSecond, members(4)), Act::kTake);
}

TEST(Leadership, AMajorityTakesTheKeyOfALeaderThatHasJustFailed) {
  Leadership node(kRing[0]);
  node.take(held(kRing[3], 5), 10 * kSecond);
  EXPECT_EQ(node.decide(11 * kSecond, members(3, 11 * kSecond)), Act::kTake);
  EXPECT_EQ(node.decide(11 * kSecond, members(2, 11 * kSecond)), Act::kNone) << "the other half could do the same";
  EXPECT_EQ(node.decide(11 * kSecond, members(3, 9 * kSecond)), Act::kNone) << "it took the key after its failure";
  EXPECT_EQ(node.decide(20 * kSecond, members(3, 11 * kSecond)), Act::kNone) << "it has renewed its lease since";
}

TEST(Leadership, NodesTryInTheOrderOfTheRing) {
  const int turns[] = {2, 3, 0, 1};  // behind the second one, which led
  for (size_t i = 0; i < 4; ++i) {
    Leadership node(kRing[i]);
    node.take(held(kRing[1], 5), 0);
    node.take(gone(6), kSecond);
    const int64_t turn_ns = kSecond + turns[i] * kLeaderTurnNs;
    EXPECT_EQ(node.decide(turn_ns - 1, members(4)), Act::kNone) << i;
    EXPECT_EQ(node.decide(turn_ns, members(4)), Act::kTake) << i;
  }
}

TEST(Leadership, WhoHearsFewerThanHalfOfTheMembersDoesNotLead) {
  Leadership node(kRing[0]);
  node.take(gone(1), 0);
  EXPECT_EQ(node.decide(10 * kSecond, members(1)), Act::kNone);
  EXPECT_EQ(node.decide(10 * kSecond, members(2)), Act::kTake);
  node.take(held(kRing[0], 2), 10 * kSecond);
  EXPECT_TRUE(node.leads());
  EXPECT_EQ(node.decide(11 * kSecond, members(2)), Act::kNone);
  EXPECT_EQ(node.decide(11 * kSecond, members(1)), Act::kGiveBack);
}

TEST(Leadership, TheLongDeadAreNoMembersToBeHeard) {
  Leadership node(kRing[0]);
  node.take(gone(1), 0);
  EXPECT_EQ(node.decide(kFailedMemberNs - 1, members(1)), Act::kNone);
  EXPECT_EQ(node.decide(kFailedMemberNs, members(1)), Act::kTake);
}

TEST(Leadership, ANodeThatIsNoMemberItselfDoesNotLead) {
  Leadership node(kRing[0]);
  node.take(gone(1), 0);
  EXPECT_EQ(node.decide(kSecond, {}), Act::kNone);
  EXPECT_EQ(node.decide(kSecond, {{kRing[1], true}}), Act::kNone);
  node.take(held(kRing[0], 2), kSecond);
  EXPECT_EQ(node.decide(kSecond, {}), Act::kGiveBack) << "it left, and was the only one";
}

TEST(Leadership, EarlierLivesOfAMemberDoNotCount) {
  Leadership node(kRing[0]);
  node.take(held(kRing[0], 1), 0);
  std::vector<HeardMember> lives = {{kRing[0], true}, {kRing[1], true}};
  for (int restart = 0; restart < 5; ++restart) lives.push_back({kRing[1], false, kSecond});
  EXPECT_EQ(node.decide(2 * kSecond, lives), Act::kNone);
}

TEST(Leadership, ANewerWordOfTheLeaderCounts) {
  Leadership node(kRing[0]);
  node.take(held(kRing[0], 5), 0);
  node.take(held(kRing[1], 9), 0);  // by an update: the watch is cut off
  EXPECT_FALSE(node.leads());
  node.take(held(kRing[0], 5), 0);
  EXPECT_FALSE(node.leads()) << "late";
}

TEST(Leadership, TheKeyIsTakenByCompareAndSwapOnTheLeaseOfItsHolder) {
  const io::MetaTransaction take = take_leader_key(kRing[2], gone(6), io::LeaseId(8));
  ASSERT_EQ(take.compares.size(), 1u);
  EXPECT_EQ(take.compares[0].modified, io::Revision(0)) << "it must not be there";
  EXPECT_EQ(take.writes[0].lease, io::LeaseId(8));

  const std::string prefix(kLeaderKey);
  const io::MetaEntry entry{prefix, *take.writes[0].value, io::Revision(7)};
  const auto seen = leader_key(io::MetaChange{prefix, io::Revision(7), {entry}, {}});
  ASSERT_TRUE(seen);
  EXPECT_EQ(seen->holder, kRing[2]);
  EXPECT_EQ(seen->modified, io::Revision(7));
  EXPECT_EQ(leader_key(io::MetaSnapshot{prefix, io::Revision(9), {}})->holder, std::nullopt);
  EXPECT_FALSE(leader_key(io::MetaSnapshot{"jobs/", io::Revision(9), {}}));
}
}  // namespace
}  // namespace rs
