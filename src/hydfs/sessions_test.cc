#include "hydfs/sessions.h"

#include <gtest/gtest.h>
#include <malloc.h>

#include "base/hash.h"
#include "hydfs/keeper.h"
#include "io/sim/clock.h"

namespace rs::hydfs {
namespace {
constexpr Uuid kFile{1, 1};
constexpr int64_t kHour = 3'600'000'000'000;

class SessionsTest : public testing::Test {
 protected:
  SessionsTest() {
    EntryHead file = head(EntryKind::kCreate, 0);
    file.name = "f";
    fold(file);
  }
  static EntryHead head(EntryKind kind, uint64_t writer, uint64_t sequence = 0) {
    EntryHead out;
    out.kind = kind;
    out.file = kFile;
    if (writer > 0) out.writer = {2, writer}, out.epoch = WriterEpoch(1);
    out.sequence = Sequence(sequence);
    return out;
  }
  void fold(EntryHead entry) {
    entry.at = {ViewNumber(1), table.folded().next()};
    table.fold(entry);
  }
  // Which writers are over, after so many hours of looking each minute.
  std::vector<uint64_t> after(int64_t hours) {
    std::vector<uint64_t> over;
    for (int64_t minute = 0; minute < hours * 60; ++minute) {
      clock.spend(kHour / 60);
      for (const EntryHead& end : sessions.over(table, clock.now_ns())) {
        EXPECT_EQ(table.admit(end).kind, Verdict::Kind::kNew);
        over.push_back(end.writer.low);
        fold(end);
      }
    }
    return over;
  }
  Table table;
  io::SimClock clock;
  Sessions sessions{KeeperTiming().session_ns};
};

TEST_F(SessionsTest, AClientsEndsADayAfterItsLastEntry) {
  fold(head(EntryKind::kOpenWriter, 1));
  fold(head(EntryKind::kOpenWriter, 2));
  EntryHead job = head(EntryKind::kOpenWriter, 3);
  job.part = kOfJob;
  fold(job);
  EXPECT_EQ(after(20), std::vector<uint64_t>());
  fold(head(EntryKind::kAppend, 2, 1));
  EXPECT_EQ(after(6), std::vector<uint64_t>({1}));
  fold(head(EntryKind::kStage, 2, 2));  // a long upload: no append yet, but it moves
  EXPECT_EQ(after(23), std::vector<uint64_t>());
  EXPECT_EQ(after(3), std::vector<uint64_t>({2}));
  EXPECT_EQ(table.writer_count(), 1U) << "the job's stays";
}

TEST_F(SessionsTest, AnAbortedUploadStaysFencedForADay) {
  fold(head(EntryKind::kOpenWriter, 1));
  fold(abort_of(kFile, {2, 1}));
  EXPECT_EQ(after(23), std::vector<uint64_t>());
  EXPECT_EQ(table.admit(head(EntryKind::kOpenWriter, 1)).kind, Verdict::Kind::kFenced);
  EXPECT_EQ(after(3), std::vector<uint64_t>({1}));
  EXPECT_EQ(table.admit(abort_of(kFile, {2, 1})).kind, Verdict::Kind::kUnknownWriter);
}

// A primary of a release without H18 logs such an abort.
TEST_F(SessionsTest, AnAbortBehindItsAppendDoesNotDenyIt) {
  fold(head(EntryKind::kOpenWriter, 1));
  fold(head(EntryKind::kAppend, 1, 1));
  fold(abort_of(kFile, {2, 1}));
  EXPECT_EQ(table.admit(abort_of(kFile, {2, 1})).kind, Verdict::Kind::kOldSequence);
}

TEST_F(SessionsTest, ManyEndInTheirTurn) {
  for (uint64_t writer = 1; writer <= 200; ++writer) fold(head(EntryKind::kOpenWriter, writer));
  EXPECT_EQ(after(26).size(), 200U);
}

TEST_F(SessionsTest, AllWhoMadeOneAppendEnd) {
  constexpr uint64_t kWriters = 30'000;  // more than one look takes in
  for (uint64_t writer = 1; writer <= kWriters; ++writer) {
    fold(head(EntryKind::kOpenWriter, writer));
    fold(head(EntryKind::kAppend, writer, 1));
  }
  EXPECT_EQ(table.writer_count(), kWriters);
  EXPECT_EQ(after(24).size(), 0U);
  fold(head(EntryKind::kAppend, 5, 2));
  EXPECT_EQ(after(12).size(), kWriters - 1);
  EXPECT_EQ(table.writer_count(), 1U) << "one went on";
}

// Each append by command is a session of its own, and stays for a day.
TEST_F(SessionsTest, AFinishedSessionTakesLittleMemory) {
  constexpr uint64_t kWriters = 100'000, kMostBytes = 80;
  const size_t before = ::mallinfo2().uordblks;
  for (uint64_t writer = 1; writer <= kWriters; ++writer) {
    EntryHead open = head(EntryKind::kOpenWriter, 1), append = head(EntryKind::kAppend, 1, 1);
    open.writer = append.writer = random_uuid(hash64(std::to_string(writer)), writer);
    fold(open);
    fold(append);
  }
  EXPECT_LE(::mallinfo2().uordblks, before + kWriters * kMostBytes);
  EXPECT_EQ(table.writer_count(), kWriters);
}

TEST_F(SessionsTest, ANewPrimaryCountsAnew) {
  fold(head(EntryKind::kOpenWriter, 1));
  after(20);
  sessions.forget();
  EXPECT_EQ(after(20), std::vector<uint64_t>());
  EXPECT_EQ(after(6), std::vector<uint64_t>({1}));
}
}  // namespace
}  // namespace rs::hydfs
