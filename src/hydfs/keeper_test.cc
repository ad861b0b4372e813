// One group with its keepers: who dies, is slow, or has a bad record, and what becomes of the group.
#include "hydfs/keeper.h"

#include <gtest/gtest.h>

#include "base/time.h"
#include "hydfs/group_rig.h"

namespace rs::hydfs {
namespace {

class KeptGroup {
 public:
  KeptGroup(uint64_t nodes, uint64_t members, size_t copies = 3) : group(nodes, members, copies), copies_(copies) {
    for (uint64_t n = 1; n <= nodes; ++n) keepers_.emplace(n, KeeperTiming());
    pass(kSecond);
    group.open_file();
    pass(kSecond);
  }
  void kill(uint64_t n) {
    group.cut_off(n);
    dead.insert(node(n));
    for (auto& [other, keeper] : keepers_) {
      group.at(other).lost_touch(node(n));
      keeper.touch_lost();
    }
  }
  void tick() {
    group.now_ns += 10 * kMillisecond;
    group.run();
    if (busy) busy();
    for (auto& [n, keeper] : keepers_)
      if (!group.silent(n)) keeper.tick(&group.at(n), around(n));
    group.run();
    group.tell_all();
  }
  void pass(int64_t ns) {
    for (const int64_t end_ns = group.now_ns + ns; group.now_ns < end_ns;) tick();
  }
  // A record with this many members, the primary of which serves.
  bool whole(size_t members) {
    const ViewRecord& record = group.record();
    return record.members.size() == members && group.at(record.primary.low).serves();
  }
  Answer append(uint64_t sequence) {
    return group.submit(group.record().primary.low, proposal(EntryKind::kAppend, sequence));
  }

  Group group;
  std::set<Uuid> dead;
  bool full = false;  // all disks
  std::optional<Uuid> full_one;
  std::optional<Uuid> first;   // in the order of placement
  std::optional<Uuid> slow;    // the node with a disk that is far slower than the others
  std::optional<Uuid> moved;   // the node that has started from a copy of its directory
  std::function<void()> busy;  // before each look of the keepers

 private:
  Around around(uint64_t self) const {
    Around around;
    around.now_ns = group.now_ns;
    around.disk_stands_still = group.stalled.count(self) > 0;
    around.copies = copies_;
    if (first) around.targets.push_back(*first);
    for (uint64_t n = 1; n <= keepers_.size(); ++n)
      if (dead.count(node(n)) == 0 && first != node(n)) around.targets.push_back(node(n));
    around.alive = [this](const Uuid& node) { return dead.count(node) == 0; };
    around.full = [this](const Uuid& node) { return full || full_one == node; };
    around.drags = [this](const Uuid& node) { return slow == node; };
    around.primary_moved = moved == group.record().primary;
    around.unreachable_since_ns = [](const Uuid&) { return INT64_MAX; };
    return around;
  }
  const size_t copies_;
  std::map<uint64_t, Keeper> keepers_;
};

TEST(Keeper, ADeadMemberIsReplaced) {
  KeptGroup kept(4, 3);
  kept.kill(3);
  kept.pass(kSecond);
  EXPECT_TRUE(kept.whole(3));
  EXPECT_NE(kept.group.record().member(node(4)), nullptr);
  EXPECT_EQ(kept.append(1).kind, Answer::Kind::kDone);
}

TEST(Keeper, APrimaryThatACopyHasReplacedIsFollowedThoughNoLinkBreaks) {
  KeptGroup kept(3, 3);
  kept.moved = node(1);
  kept.pass(kSecond);
  EXPECT_NE(kept.group.record().primary, node(1));
  EXPECT_EQ(kept.append(1).kind, Answer::Kind::kDone);
}

TEST(Keeper, APrimaryWhoseDiskStandsStillIsFollowed) {
  KeptGroup kept(4, 3);
  kept.group.stalled = {1};
  kept.append(1);
  kept.pass(5 * kSecond);
  EXPECT_NE(kept.group.record().primary, node(1));
  EXPECT_EQ(kept.append(1).kind, Answer::Kind::kDone);
}

TEST(Keeper, AFullDiskIsEnoughToGoOnWithoutOneThatStandsStill) {
  KeptGroup kept(4, 3);
  kept.full_one = node(3);
  kept.group.stalled = {1};
  kept.append(1);
  kept.pass(5 * kSecond);
  EXPECT_EQ(kept.group.record().primary, node(2));
  EXPECT_EQ(kept.append(1).kind, Answer::Kind::kDone);
}

TEST(Keeper, WhereNoDiskTakesAnythingNobodyTakesOver) {
  KeptGroup kept(3, 3);
  kept.full = true;
  kept.group.stalled = {1, 2, 3};
  kept.append(1);
  kept.pass(5 * kSecond);
  EXPECT_EQ(kept.group.record().primary, node(1));
  EXPECT_EQ(kept.group.record().members.size(), 3u);
  kept.group.stalled.clear();
  kept.pass(kSecond);
  EXPECT_EQ(kept.append(1).kind, Answer::Kind::kDone);
}

// Without it the other one could commit nothing, nor show what is committed.
TEST(Keeper, APrimaryWithoutSuccessorStaysThoughItsDiskStandsStill) {
  KeptGroup kept(3, 3);
  kept.kill(3);
  kept.pass(kSecond);
  ASSERT_TRUE(kept.whole(2));
  kept.group.stalled = {1};
  kept.append(1);
  kept.pass(5 * kSecond);
  EXPECT_TRUE(kept.group.at(1).serves());
  kept.group.stalled.clear();
  kept.pass(kSecond);
  EXPECT_EQ(kept.append(1).kind, Answer::Kind::kDone);
}

TEST(Keeper, ViewsDoNotChangeForAMemberThatNobodyCanReplace) {
  KeptGroup kept(3, 3);
  kept.kill(3);
  kept.pass(kSecond);
  const ViewNumber view = kept.group.record().view;
  kept.group.stalled = {2};
  kept.append(1);
  kept.pass(10 * kSecond);
  EXPECT_EQ(kept.group.record().view, view);
}

TEST(Keeper, MembersWhoHangForLongLoseTheirPlaces) {
  KeptGroup kept(5, 3);
  kept.group.stalled = {2, 3};
  kept.append(1);
  kept.pass(8 * kSecond);
  EXPECT_EQ(kept.group.record().members.size(), 3u) << "a busy disk has no use for more work";
  kept.pass(5 * kSecond);
  EXPECT_EQ(kept.append(1).kind, Answer::Kind::kDone);
  kept.pass(20 * kSecond);
  EXPECT_TRUE(kept.whole(3)) << "copies to those who hang come to nothing, and then it is the next one's turn";
}

// It can't propose, for it is in doubt, and it acknowledges nothing, for it froze.
TEST(Keeper, AFrozenMemberInDoubtIsFreedThoughACopyIsTried) {
  KeptGroup kept(3, 3);
  kept.kill(3);
  kept.pass(kSecond);
  kept.group.deaf_to_copies = {3};
  kept.dead.clear();
  kept.group.cut_off(3, false);
  ASSERT_TRUE(kept.group.at(2).freeze());
  kept.group.run();
  GroupLog log = kept.group.at(2).log();
  kept.group.restart(2, std::move(log), true);
  kept.append(1);
  kept.pass(5 * kSecond);
  EXPECT_TRUE(kept.whole(2));
  EXPECT_EQ(kept.append(1).kind, Answer::Kind::kDone);
}

// A cluster that was made so: nobody else can say what was in a torn tail.
TEST(Keeper, TheOnlyCopyVouchesForItself) {
  KeptGroup kept(1, 1, 1);
  EXPECT_EQ(kept.append(1).kind, Answer::Kind::kDone);
  GroupLog log = kept.group.at(1).log();
  kept.group.restart(1, std::move(log), true);
  kept.pass(kSecond);
  EXPECT_EQ(kept.append(2).kind, Answer::Kind::kDone);
}

TEST(Keeper, TheOnlyCopyMovesOnce) {
  for (const bool slow : {false, true}) {
    KeptGroup kept(2, 1, 1);
    kept.first = node(2);  // it joined, and stands before the other
    if (slow) kept.slow = node(2);
    kept.pass(5 * kSecond);
    EXPECT_EQ(kept.group.record().members.size(), 1u);
    EXPECT_EQ(kept.group.record().primary, node(2));
    const ViewNumber view = kept.group.record().view;
    kept.pass(5 * kSecond);
    EXPECT_EQ(kept.group.record().view, view);
  }
}

TEST(Keeper, AMemberWithASlowDiskIsReplaced) {
  for (const uint64_t n : {1, 3}) {
    KeptGroup kept(4, 3);
    kept.slow = node(n);
    kept.pass(2 * kSecond);
    EXPECT_TRUE(kept.whole(3));
    EXPECT_EQ(kept.group.record().member(node(n)), nullptr) << n;
    kept.slow.reset();
    kept.pass(30 * kSecond);
    EXPECT_EQ(kept.group.record().member(node(n)), nullptr) << "copies to it cost time";
    kept.pass(35 * kSecond);
    EXPECT_NE(kept.group.record().member(node(n)), nullptr) << "it is one of the first three again";
  }
}

TEST(Keeper, ASlowDiskIsBetterThanNone) {
  KeptGroup kept(3, 3);
  kept.slow = node(3);
  kept.pass(kSecond);
  EXPECT_TRUE(kept.whole(2));
  kept.kill(2);
  kept.pass(2 * kSecond);
  EXPECT_TRUE(kept.whole(2));
  EXPECT_EQ(kept.append(1).kind, Answer::Kind::kDone);
}

TEST(Keeper, ADiskThatWasSlowIsTakenBackWhenNoOtherHelps) {
  KeptGroup kept(3, 3);
  kept.slow = node(3);
  kept.pass(kSecond);
  EXPECT_TRUE(kept.whole(2));
  kept.slow.reset();
  kept.group.stalled = {2};
  kept.append(1);
  kept.pass(5 * kSecond);
  EXPECT_NE(kept.group.record().member(node(3)), nullptr);
  EXPECT_EQ(kept.append(1).kind, Answer::Kind::kDone);
}

TEST(Keeper, ADeadPrimaryIsFollowed) {
  KeptGroup kept(3, 3);
  kept.kill(1);
  kept.pass(kSecond);
  EXPECT_TRUE(kept.whole(2));
  EXPECT_EQ(kept.append(1).kind, Answer::Kind::kDone);
}

// Each inquiry voids the answers to the one before; so it must leave them time.
TEST(Keeper, AnswersMayComeLate) {
  KeptGroup kept(3, 3);
  kept.group.way_ns = 120 * kMillisecond;
  kept.kill(1);
  kept.pass(10 * kSecond);
  EXPECT_TRUE(kept.whole(2));
}

// Under load there is always an entry that the learner has not acknowledged yet
// (docs/internals/design/hydfs.md#learners).
TEST(Keeper, AGroupThatIsNeverQuietGetsItsCopy) {
  KeptGroup kept(3, 2);
  EXPECT_TRUE(kept.whole(3));
  kept.kill(3);
  kept.pass(kSecond);
  ASSERT_TRUE(kept.whole(2));
  kept.group.way_ns = kMillisecond;
  kept.group.cut_off(3, false);
  kept.dead.clear();
  uint64_t sequence = 0;
  kept.busy = [&] {
    kept.append(++sequence);
    const Replica& primary = kept.group.at(kept.group.record().primary.low);
    EXPECT_LT(primary.commit(), primary.log().end());
  };
  for (int i = 0; i < 300 && kept.group.record().members.size() < 3; ++i) kept.tick();
  EXPECT_EQ(kept.group.record().members.size(), 3U);
}

TEST(Keeper, ALoneSurvivorCopiesToWhoeverTakesIt) {
  KeptGroup kept(5, 3);
  kept.group.deaf_to_copies.insert(4);  // it does not reach the meta store, say
  kept.kill(2);
  kept.kill(3);
  kept.pass(5 * kSecond);
  EXPECT_TRUE(kept.whole(2));
  EXPECT_NE(kept.group.record().member(node(5)), nullptr);
  EXPECT_EQ(kept.append(1).kind, Answer::Kind::kDone);
}

TEST(Keeper, ADeadLearnerKeepsNobodyFromDroppingADeadMember) {
  KeptGroup kept(4, 3);
  ASSERT_TRUE(kept.group.at(1).start_copy(node(4)));
  kept.group.run();
  ASSERT_TRUE(kept.group.at(1).learner());
  kept.kill(3);
  kept.kill(4);
  kept.pass(2 * kSecond);
  EXPECT_TRUE(kept.whole(2));
  EXPECT_EQ(kept.append(1).kind, Answer::Kind::kDone);
}

// Its connections are well, and nobody else holds the entry that it can't read: it cuts it, is in doubt, and waits.
TEST(Keeper, APrimaryWithABadRecordIsFollowed) {
  KeptGroup kept(3, 3);
  Replica& primary = kept.group.at(1);
  primary.submit(RequestId(99), proposal(EntryKind::kAppend, 1), nullptr);
  primary.found_bad(primary.log().end());
  kept.pass(2 * kSecond);
  EXPECT_TRUE(kept.whole(3));
  EXPECT_TRUE(primary.sound());
  EXPECT_EQ(kept.append(1).kind, Answer::Kind::kDone);
}

// H12: node 2 said that it was well, but that was long ago.
TEST(Keeper, NobodyIsDroppedOnAnOldAnswer) {
  KeptGroup kept(3, 3);
  kept.dead = {node(2), node(3)};  // a rumour
  kept.tick();
  kept.dead.clear();
  kept.pass(60 * kSecond);
  const ViewNumber before = kept.group.record().view;
  kept.group.at(2).found_bad(LogIndex(2));
  kept.kill(3);
  while (kept.group.record().view == before && kept.group.now_ns < 120 * kSecond) {
    const bool sound = kept.group.at(2).sound();
    kept.tick();
    EXPECT_TRUE(sound || kept.group.record().view == before);
  }
  EXPECT_TRUE(kept.group.at(2).sound());
  EXPECT_EQ(kept.group.record().members.size(), 2U);
}
}  // namespace
}  // namespace rs::hydfs
