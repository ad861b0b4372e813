#include "hydfs/replica.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>

#include "base/broken.h"
#include "hydfs/group_rig.h"

namespace rs::hydfs {
namespace {
TEST(Replica, CommitsWhatAllMembersHold) {
  Group group(3, 3);
  group.open_file();
  const Answer first = group.submit(1, proposal(EntryKind::kAppend, 1));
  const Answer second = group.submit(1, proposal(EntryKind::kAppend, 2));
  EXPECT_EQ(first.kind, Answer::Kind::kDone);
  EXPECT_EQ(second.verdict.offset, 10U);
  for (uint64_t n = 1; n <= 3; ++n) EXPECT_EQ(group.at(n).commit(), second.index);
  EXPECT_EQ(group.submit(2, proposal(EntryKind::kAppend, 3)).kind, Answer::Kind::kMoved);
}

TEST(Replica, ARepeatedAppendHasItsOffset) {
  Group group(2, 2);
  group.open_file();
  group.submit(1, proposal(EntryKind::kAppend, 1));
  group.submit(1, proposal(EntryKind::kAppend, 2));
  const Answer again = group.submit(1, proposal(EntryKind::kAppend, 2));
  EXPECT_EQ(again.verdict.kind, Verdict::Kind::kRepeat);
  EXPECT_EQ(again.verdict.offset, 10U);
}

TEST(Replica, OneSilentMemberHoldsTheCommitAndCatchesUp) {
  Group group(3, 3);
  group.open_file();
  group.cut_off(3);
  EXPECT_EQ(group.submit(1, proposal(EntryKind::kAppend, 1)).id, RequestId());
  EXPECT_FALSE(group.read(1, std::nullopt));
  group.cut_off(3, false);
  group.probe(1, 3);
  EXPECT_EQ(group.at(1).commit(), group.at(1).log().end());
  EXPECT_EQ(group.at(3).log().end(), group.at(1).log().end());
}

TEST(Replica, ReadsShowWhatIsCommitted) {
  Group group(3, 3);
  group.open_file();
  const Answer done = group.submit(1, proposal(EntryKind::kAppend, 1));
  EXPECT_EQ(group.read(1, std::nullopt)->commit, done.index);
  EXPECT_EQ(group.read(2, done.index)->commit, done.index);
  EXPECT_FALSE(group.read(2, done.index.next()));  // it waits
  EXPECT_EQ(group.read(2, std::nullopt)->kind, Answer::Kind::kMoved);
}

TEST(Replica, AnotherMemberTakesOver) {
  Group group(3, 3);
  group.open_file();
  const Answer done = group.submit(1, proposal(EntryKind::kAppend, 1));
  group.cut_off(1);
  EXPECT_FALSE(group.at(2).propose({node(2), node(3)}, false));  // H11: not before it froze
  ASSERT_TRUE(group.at(2).freeze());
  EXPECT_FALSE(group.at(2).propose({node(2), node(3)}, false));  // H12: nobody answered
  group.at(2).ask_standing();
  group.run();
  ASSERT_TRUE(group.at(2).propose({node(2), node(3)}, false));
  group.run();
  EXPECT_EQ(group.record().view, ViewNumber(2));
  group.tell_all();
  group.probe_all(2);
  EXPECT_TRUE(group.at(2).serves());
  EXPECT_EQ(group.submit(2, proposal(EntryKind::kAppend, 1)).verdict.offset, done.verdict.offset);
  EXPECT_EQ(group.submit(2, proposal(EntryKind::kAppend, 2)).kind, Answer::Kind::kDone);
  group.cut_off(1, false);  // the zombie
  EXPECT_EQ(group.submit(1, proposal(EntryKind::kAppend, 2)).id, RequestId());
  group.tell_all();
  EXPECT_FALSE(group.at(1).leads());
}

TEST(Replica, ALearnerCopiesAndJoins) {
  Group group(3, 2);
  group.open_file();
  ASSERT_TRUE(group.at(1).start_copy(node(3)));
  group.run();
  ASSERT_TRUE(group.at(1).learner_caught_up());
  ASSERT_TRUE(group.at(1).make_pending());
  EXPECT_FALSE(group.at(1).propose({node(1), node(2), node(3)}, true));
  ASSERT_TRUE(group.at(1).propose({node(1), node(2)}, true));
  group.run();
  EXPECT_EQ(group.record().members.size(), 3U);
  group.tell_all();
  group.probe_all(1);
  EXPECT_EQ(group.submit(1, proposal(EntryKind::kAppend, 1)).kind, Answer::Kind::kDone);
  EXPECT_EQ(group.at(3).log().end(), group.at(1).log().end());
}

// A disk that needs a second for a row would else begin a session with each question, and finish none.
TEST(Replica, ACopyThatIsAskedForTwiceIsOneSession) {
  Group group(3, 2);
  Replica& learner = group.at(3);
  const auto registers = [&learner] {
    learner.receive(node(1), replica(1), Uuid(), StartCopy{ViewNumber(1)});
    size_t count = 0;
    for (const Output& output : learner.take()) count += std::holds_alternative<Register>(output) ? 1 : 0;
    return count;
  };
  ASSERT_EQ(registers(), 1u);
  learner.registered({ViewNumber(1), node(1), replica(1)}, replica(3, 2));
  EXPECT_EQ(registers(), 0u);
  learner.durable(learner.writes_asked());
  ASSERT_EQ(learner.take().size(), 1u) << "CopyReady, and no other session behind it";
  EXPECT_EQ(registers(), 1u);
}

TEST(Replica, LittleWaitsForADiskThatStandsStill) {
  Group group(3, 3);
  Replica& member = group.at(2);
  ASSERT_TRUE(member.freeze());
  for (uint64_t i = 0; i < 10 * kMostHeld; ++i)
    member.receive(node(1), replica(1), replica(2), AskStanding{ViewNumber(1), i, {}});
  member.read(RequestId(1), std::nullopt);
  member.durable(member.writes_asked());
  const std::vector<Output> said = member.take();
  EXPECT_LE(said.size(), kMostHeld + 1);
  EXPECT_TRUE(std::holds_alternative<Answer>(said.back())) << "a client waits for it";
}

// The model check found it: the learner's place in the table of peers was taken for that of the lost member.
TEST(Replica, ALearnerOnALostMembersNodeIsNotThatMember) {
  Group group(3, 2);
  group.open_file();
  const LogIndex before = group.at(1).commit();
  group.cut_off(2);
  std::map<Uuid, Uuid> registered{{node(1), replica(1)}, {node(2), replica(2, 50)}, {node(3), replica(3)}};
  group.at(1).learn(group.record(), registered);
  ASSERT_TRUE(group.at(1).start_copy(node(2)));
  group.at(1).receive(node(2), replica(2, 51), replica(1), CopyReady{ViewNumber(1)});
  group.at(1).submit(RequestId(99), proposal(EntryKind::kAppend, 1), nullptr);
  group.run();
  group.at(1).receive(node(2), replica(2, 51), replica(1), Ack{ViewNumber(1), group.at(1).log().end(), 0, false, {}});
  EXPECT_EQ(group.at(1).commit(), before);
  ASSERT_TRUE(group.at(1).start_copy(node(3)));  // the former session ends
  group.run();
  EXPECT_EQ(group.at(1).commit(), before);
}

// NOOP, CREATE, OPEN_WRITER, three APPENDs, DELETE.
LogIndex delete_file(Group* group) {
  group->open_file();
  for (uint64_t sequence = 1; sequence <= 3; ++sequence) group->submit(1, proposal(EntryKind::kAppend, sequence));
  const Answer deleted = group->submit(1, proposal(EntryKind::kDelete));
  EXPECT_EQ(deleted.kind, Answer::Kind::kDone);
  return deleted.index;
}

TEST(Replica, OfDeletedFilesARemnantStays) {
  Group group(4, 3);
  const LogIndex end = delete_file(&group);
  const uint64_t hash = group.at(1).log().hash_at(end);
  for (uint64_t n = 1; n <= 3; ++n) {
    EXPECT_TRUE(group.at(n).sweep());
    EXPECT_FALSE(group.at(n).sweep());
    EXPECT_EQ(group.at(n).log().heads().size(), 2U);
    EXPECT_EQ(group.at(n).log().hash_at(end), hash);
  }
  EXPECT_EQ(group.submit(1, proposal(EntryKind::kCreate)).verdict.kind, Verdict::Kind::kMissing) << "H15";
  EXPECT_EQ(group.submit(1, proposal(EntryKind::kDelete)).verdict.kind, Verdict::Kind::kRepeat);
  ASSERT_TRUE(group.at(1).start_copy(node(4)));
  group.run();
  EXPECT_TRUE(group.at(1).learner_caught_up());
  EXPECT_EQ(group.at(4).log().heads(), group.at(1).log().heads());
}

// The root of a task log gets such appends for as long as its job runs.
TEST(Replica, OldAppendsOfAJobWithoutBytesAreSwept) {
  Group group(4, 3);
  group.probe_all(1);
  group.submit(1, proposal(EntryKind::kCreate));
  EntryHead open = proposal(EntryKind::kOpenWriter);
  open.part = kOfJob;
  group.submit(1, open);
  const auto append = [&](uint64_t sequence) {
    EntryHead head = proposal(EntryKind::kAppend, sequence);
    head.note = sequence == 100 ? 0 : head.length;
    return group.submit(1, head);
  };
  for (uint64_t sequence = 1; sequence <= 300; ++sequence) append(sequence);
  EXPECT_TRUE(group.at(1).sweep());
  EXPECT_EQ(group.at(1).log().heads().size(), 3U + 3 + 64) << "the append with bytes stays between two remnants";
  EXPECT_EQ(append(237).verdict.kind, Verdict::Kind::kRepeat) << "H8";
  EXPECT_EQ(append(236).verdict.kind, Verdict::Kind::kOldSequence);

  ASSERT_TRUE(group.at(1).start_copy(node(4)));
  group.run();
  const FileRow* copied = group.at(4).table().find(kFile);
  ASSERT_NE(copied, nullptr);
  EXPECT_EQ(copied->size, 10U);
  EXPECT_EQ(copied->appends, group.at(1).table().find(kFile)->appends);
}

TEST(Replica, ARestartedMemberShowsNothingOlderThanItsRemnants) {
  Group group(3, 3);
  const LogIndex end = delete_file(&group);
  group.at(3).sweep();
  group.restart(3, group.at(3).log(), false);
  const auto tell = [&](LogIndex commit) {
    const Append sign{ViewNumber(1), group.at(1).log().last(), {}, commit, 0};
    group.at(3).receive(node(1), replica(1), replica(3), sign);
  };
  tell(LogIndex(end.value - 1));
  EXPECT_EQ(group.at(3).shown(), LogIndex()) << "the file was there then, and can't be shown";
  EXPECT_FALSE(group.read(3, LogIndex(3)));
  tell(end);
  EXPECT_EQ(group.at(3).shown(), end);
}

// Whatever is left of a member's log, swept or not: it takes what it lacks, and keeps the rest.
TEST(Replica, ARemnantFillsWhatIsMissing) {
  for (const bool swept : {false, true}) {
    for (uint64_t kept = 0; kept <= 8; ++kept) {
      for (uint64_t hole = 0; hole <= kept; ++hole) {
        Group group(3, 3);
        const LogIndex deleted = delete_file(&group);
        EntryHead other = proposal(EntryKind::kCreate);
        other.file = {3, 2};
        const LogIndex end = group.submit(1, other).index;
        ASSERT_EQ(end, LogIndex(8));
        GroupLog log = group.at(3).log();
        if (swept) log.sweep({kFile}, deleted);
        log.cut(LogIndex(kept));
        std::vector<LogIndex> holes;
        if (hole > 0 && hole <= log.end().value) holes.push_back(log.at(LogIndex(hole)).at.index);
        group.at(1).sweep();
        group.restart(3, GroupLog(log.heads(), holes), true);
        for (int turn = 0; turn < 3; ++turn) group.probe(1, 3);
        const GroupLog& now = group.at(3).log();
        EXPECT_TRUE(now.sound()) << kept << " " << hole;
        ASSERT_EQ(now.end(), end) << kept << " " << hole;
        EXPECT_EQ(now.hash_at(end), group.at(1).log().hash_at(end));
        for (LogIndex index = now.at(LogIndex(1)).at.index; index < end; index = now.at(index.next()).at.index)
          EXPECT_EQ(now.at(index.next()).previous, now.hash_at(index)) << kept << " " << hole << " " << index.value;
      }
    }
  }
}

// A learner that was pending leads a view that the old primary and its members have not heard of
// (docs/internals/design/hydfs.md#learners).
std::optional<Answer> read_at_the_old_primary() {
  Group group(5, 3);
  group.open_file();
  group.at(1).start_copy(node(4));
  group.run();
  group.at(1).make_pending();
  group.at(1).ask_standing();
  group.run();
  EXPECT_TRUE(group.at(1).propose({node(1), node(2)}, true));
  group.run();
  EXPECT_EQ(group.record().view, ViewNumber(2));
  for (const uint64_t n : {1, 2, 3}) group.cut_off(n);
  group.tell_all();
  EXPECT_TRUE(group.at(4).freeze());
  EXPECT_TRUE(group.at(4).start_copy(node(5)));
  group.run();
  group.at(4).ask_standing();
  group.run();
  EXPECT_TRUE(group.at(4).propose({node(4)}, true));
  group.run();
  group.tell_all();
  group.probe_all(4);
  EXPECT_EQ(group.submit(4, proposal(EntryKind::kAppend, 1)).kind, Answer::Kind::kDone);
  for (const uint64_t n : {1, 2, 3}) group.cut_off(n, false);
  for (const uint64_t n : {4, 5}) group.cut_off(n);
  return group.read(1, std::nullopt);
}

TEST(Replica, AReadAsksThePendingLearnerToo) {
  EXPECT_FALSE(read_at_the_old_primary());
  const ScopedVariant variant(Variant::kHydfsLearnerNotAsked);
  EXPECT_TRUE(read_at_the_old_primary());
}
}  // namespace
}  // namespace rs::hydfs
