#include "hydfs/table.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/hash.h"

namespace rs::hydfs {
namespace {
using Kind = Verdict::Kind;
constexpr Uuid kTheFile{1, 1}, kOther{1, 2}, kTheWriter{2, 1}, kSecondWriter{2, 2};

EntryHead head(EntryKind kind, const Uuid& file, const Uuid& writer, uint64_t epoch = 0, uint64_t sequence = 0) {
  EntryHead out;
  out.kind = kind;
  out.file = file;
  out.writer = writer;
  out.epoch = WriterEpoch(epoch);
  out.sequence = Sequence(sequence);
  return out;
}
EntryHead create(const Uuid& file, const std::string& name, uint32_t length = 0) {
  EntryHead out = head(EntryKind::kCreate, file, {});
  out.name = name;
  out.length = length;
  return out;
}
EntryHead open_writer(uint64_t epoch, uint64_t first = 0) {
  EntryHead out = head(EntryKind::kOpenWriter, kTheFile, kTheWriter, epoch, first);
  out.part = kOfJob;
  return out;
}
EntryHead expire(uint64_t epoch) { return head(EntryKind::kExpire, kTheFile, kTheWriter, epoch); }
EntryHead append(uint64_t epoch, uint64_t sequence, uint64_t digest = 5, uint32_t length = 10) {
  EntryHead out = head(EntryKind::kAppend, kTheFile, kTheWriter, epoch, sequence);
  out.digest = digest;
  out.length = length;
  return out;
}
EntryHead stage(uint64_t epoch, uint64_t sequence, uint32_t part, uint64_t digest, uint32_t length = 4) {
  EntryHead out = head(EntryKind::kStage, kTheFile, kTheWriter, epoch, sequence);
  out.part = part;
  out.digest = digest;
  out.length = length;
  return out;
}
EntryHead commit_stage(uint64_t epoch, uint64_t sequence, const std::vector<uint64_t>& digests) {
  std::string bytes;
  for (const uint64_t digest : digests) put_fixed(&bytes, digest);
  EntryHead out = head(EntryKind::kCommitStage, kTheFile, kTheWriter, epoch, sequence);
  out.part = static_cast<uint32_t>(digests.size());
  out.digest = hash64(bytes);
  return out;
}

class TableTest : public ::testing::Test {
 protected:
  Verdict admit(const EntryHead& proposal) { return table_.admit(proposal); }
  LogIndex fold(EntryHead entry) {
    entry.at = {ViewNumber(1), table_.folded().next()};
    table_.fold(entry);
    return entry.at.index;
  }
  LogIndex take(const EntryHead& proposal) {
    EXPECT_EQ(admit(proposal).kind, Kind::kNew);
    return fold(proposal);
  }
  void begin() {
    take(create(kTheFile, "f"));
    take(open_writer(1));
  }
  Table table_;
};

TEST_F(TableTest, ANameIsTakenOnce) {
  const LogIndex made = take(create(kTheFile, "f", 3));
  const Verdict again = admit(create(kTheFile, "f", 3));
  EXPECT_EQ(again.kind, Kind::kRepeat);
  EXPECT_EQ(again.wait, made);
  EXPECT_EQ(admit(create(kOther, "f")).kind, Kind::kExists);
  EXPECT_EQ(admit(create(kOther, "f")).wait, made);
  EXPECT_EQ(table_.find_name("f", made)->id, kTheFile);
  EXPECT_EQ(table_.find_name("f", LogIndex(made.value - 1)), nullptr);
}

TEST_F(TableTest, AppendsFollowEachOther) {
  begin();
  EXPECT_EQ(admit(append(1, 2)).kind, Kind::kGap);
  const LogIndex first = take(append(1, 1));
  take(append(1, 2, 6));
  const Verdict again = admit(append(1, 1));
  EXPECT_EQ(again.kind, Kind::kRepeat);
  EXPECT_EQ(again.offset, 0U);
  EXPECT_EQ(again.wait, first);
  EXPECT_EQ(admit(append(1, 2, 6)).offset, 10U);
  EXPECT_EQ(admit(append(1, 2, 7)).kind, Kind::kFenced);  // other bytes
  EXPECT_EQ(table_.next_offset(kTheFile), 20U);
  EXPECT_EQ(table_.find(kTheFile)->size_at(first), 10U);
}

TEST_F(TableTest, UnknownWritersAreNeverNew) {
  take(create(kTheFile, "f"));
  EXPECT_EQ(admit(append(1, 1)).kind, Kind::kUnknownWriter);
  EXPECT_EQ(admit(expire(0)).kind, Kind::kUnknownWriter);
  EXPECT_EQ(admit(head(EntryKind::kAppend, kOther, kTheWriter, 1, 1)).kind, Kind::kMissing);
}

TEST_F(TableTest, AHigherEpochFencesAndKeepsTheLastSequence) {
  begin();
  take(append(1, 1));
  EXPECT_EQ(admit(open_writer(1)).kind, Kind::kRepeat);
  EXPECT_EQ(admit(open_writer(0)).kind, Kind::kFenced);
  take(open_writer(2, 7));
  EXPECT_EQ(admit(append(1, 2)).kind, Kind::kFenced);
  EXPECT_EQ(admit(append(2, 1)).kind, Kind::kRepeat);
  EXPECT_EQ(admit(append(2, 2)).kind, Kind::kNew);
}

TEST_F(TableTest, AnUnknownWriterBeginsWhereItSays) {
  take(create(kTheFile, "f"));
  take(open_writer(1, 7));
  EXPECT_EQ(admit(append(1, 7)).kind, Kind::kOldSequence);
  EXPECT_EQ(admit(append(1, 8)).kind, Kind::kNew);
}

TEST_F(TableTest, SixtyFourOffsetsAreKept) {
  begin();
  for (uint64_t i = 1; i <= 65; ++i) take(append(1, i));
  const Verdict old = admit(append(1, 1));
  EXPECT_EQ(old.kind, Kind::kOldSequence);
  EXPECT_EQ(old.last, Sequence(65));
  EXPECT_EQ(admit(append(1, 2)).kind, Kind::kRepeat);
  EXPECT_EQ(admit(append(1, 2)).offset, 10U);
}

TEST_F(TableTest, ASessionBeginsWithTheNoteOfTheLastAppend) {
  begin();
  EXPECT_EQ(admit(open_writer(2)).note, LogIndex());
  EntryHead noted = append(1, 1);
  noted.note = 4;
  const LogIndex first = take(noted);
  EXPECT_EQ(table_.find(kTheFile)->size, 6U) << "a note is no part of the file";
  EXPECT_EQ(admit(open_writer(2)).note, first);
  EXPECT_EQ(admit(open_writer(2)).last, Sequence(1));
  EXPECT_EQ(admit(open_writer(1)).wait, first) << "a repeated answer tells what is committed";
  take(stage(1, 2, 0, 20));
  EntryHead part = stage(1, 2, 1, 21);
  part.note = 3;
  const LogIndex second = take(part);
  EXPECT_EQ(admit(open_writer(2)).note, first) << "a staged append is none yet";
  take(commit_stage(1, 2, {20, 21}));
  EXPECT_EQ(table_.find(kTheFile)->size, 11U);
  EXPECT_EQ(admit(open_writer(2)).note, second);
  take(append(1, 3));
  EXPECT_EQ(admit(open_writer(2)).note, LogIndex()) << "the last append has none";
}

TEST_F(TableTest, AClientsOnlyAppendIsAnsweredAgain) {
  begin();
  take(append(1, 1));
  const auto of_client = [](EntryHead entry) {
    entry.writer = kSecondWriter;
    if (entry.kind == EntryKind::kOpenWriter) entry.part = kOfClient;
    return entry;
  };
  take(of_client(open_writer(1)));
  const LogIndex made = take(of_client(append(1, 1, 7)));
  take(append(1, 2));
  const Verdict again = admit(of_client(append(1, 1, 7)));
  EXPECT_EQ(again.kind, Kind::kRepeat);
  EXPECT_EQ(again.offset, 10U);
  EXPECT_EQ(again.wait, made);
  EXPECT_EQ(admit(of_client(append(1, 1, 8))).kind, Kind::kFenced) << "other bytes";
  EXPECT_EQ(admit(of_client(append(1, 3))).kind, Kind::kGap);
  EXPECT_EQ(admit(of_client(open_writer(1))).kind, Kind::kRepeat);
  EXPECT_EQ(admit(of_client(open_writer(0))).kind, Kind::kFenced);
  take(of_client(append(1, 2, 9)));  // the session goes on after all
  EXPECT_EQ(admit(of_client(append(1, 1, 7))).offset, 10U);
  EXPECT_EQ(admit(of_client(append(1, 2, 9))).offset, 30U);
  take(of_client(expire(1)));
  EXPECT_EQ(admit(of_client(append(1, 2, 9))).kind, Kind::kUnknownWriter);
}

TEST_F(TableTest, AnExpiredClientLeavesNothing) {
  begin();
  EntryHead opens = open_writer(1);
  opens.part = kOfClient, opens.writer = kSecondWriter;
  take(opens);
  ASSERT_EQ(table_.writer_count(), 2U);
  Table::SessionPlace place;
  const std::vector<EntryHead> ends = table_.idle_sessions(table_.folded(), 10, &place);
  ASSERT_EQ(ends.size(), 1U) << "a job's does not expire by itself";
  take(ends.front());
  EXPECT_EQ(table_.writer_count(), 1U);
}

TEST_F(TableTest, ExpiryKeepsTheEpochOfAJob) {
  begin();
  take(append(1, 1));
  EXPECT_EQ(admit(expire(0)).kind, Kind::kFenced) << "it compares the epoch";
  take(expire(1));
  EXPECT_EQ(admit(append(1, 2)).kind, Kind::kUnknownWriter);
  EXPECT_EQ(admit(open_writer(1)).kind, Kind::kFenced);
  take(open_writer(2));
  EXPECT_EQ(admit(append(2, 1)).kind, Kind::kOldSequence);
  EXPECT_EQ(admit(append(2, 2)).kind, Kind::kNew);
}

TEST_F(TableTest, DeletedFilesDoNotComeBack) {
  begin();
  const LogIndex before = take(append(1, 1));
  const LogIndex deleted = take(head(EntryKind::kDelete, kTheFile, {}));
  EXPECT_EQ(admit(append(1, 2)).kind, Kind::kMissing);
  EXPECT_EQ(admit(open_writer(9)).kind, Kind::kMissing);
  EXPECT_EQ(admit(create(kTheFile, "f")).kind, Kind::kMissing);
  EXPECT_EQ(admit(head(EntryKind::kDelete, kTheFile, {})).kind, Kind::kRepeat);
  EXPECT_EQ(table_.writer_count(), 0U);
  EXPECT_EQ(table_.find_name("f", before)->id, kTheFile);  // to who reads at an older index
  EXPECT_EQ(table_.find_name("f", deleted), nullptr);
  take(create(kOther, "f"));
  EXPECT_EQ(table_.find_name("f", table_.folded())->id, kOther);
  EXPECT_EQ(table_.find_name("f", before)->id, kTheFile);
}

TEST_F(TableTest, OfBuriedFilesTheIdStays) {
  begin();
  take(append(1, 1));
  take(head(EntryKind::kDelete, kTheFile, {}));
  table_.bury(kTheFile);
  EXPECT_EQ(table_.find(kTheFile), nullptr);
  EXPECT_EQ(admit(append(1, 2)).kind, Kind::kMissing);
  EXPECT_EQ(admit(open_writer(9)).kind, Kind::kMissing);
  EXPECT_EQ(admit(create(kTheFile, "f")).kind, Kind::kMissing);
  EXPECT_EQ(admit(head(EntryKind::kDelete, kTheFile, {})).kind, Kind::kRepeat);
  EXPECT_EQ(admit(create(kOther, "f")).kind, Kind::kNew);
}

// Its parts take room until then.
TEST_F(TableTest, AFileThatItsSessionDidNotMakeEndsWithIt) {
  EntryHead open = open_writer(1);
  open.name = "f";
  take(open);
  take(stage(1, 1, 0, 20));
  const LogIndex before = table_.folded();
  take(expire(1));
  EXPECT_FALSE(table_.is_deleted(kTheFile, before));
  EXPECT_TRUE(table_.is_deleted(kTheFile));
  EXPECT_EQ(admit(open).kind, Kind::kMissing);
  EXPECT_EQ(admit(create(kOther, "f")).kind, Kind::kNew);
}

TEST_F(TableTest, StagesAreInvisibleUntilTheyAreWhole) {
  begin();
  EXPECT_EQ(admit(stage(1, 1, 1, 21)).kind, Kind::kGap);
  EXPECT_EQ(admit(commit_stage(1, 1, {20})).kind, Kind::kGap);
  take(stage(1, 1, 0, 20));
  EXPECT_EQ(admit(stage(1, 1, 0, 20)).kind, Kind::kRepeat);
  EXPECT_EQ(admit(stage(1, 1, 0, 99)).kind, Kind::kFenced);
  EXPECT_EQ(admit(commit_stage(1, 1, {20, 21})).kind, Kind::kGap);
  take(stage(1, 1, 1, 21));
  EXPECT_EQ(table_.find(kTheFile)->size, 0U);
  const LogIndex whole = take(commit_stage(1, 1, {20, 21}));
  EXPECT_EQ(table_.find(kTheFile)->size, 8U);
  EXPECT_EQ(table_.find(kTheFile)->size_at(LogIndex(whole.value - 1)), 0U);
  EXPECT_EQ(admit(commit_stage(1, 1, {20, 21})).kind, Kind::kRepeat);
  EXPECT_EQ(admit(append(1, 2)).kind, Kind::kNew);
}

TEST_F(TableTest, ANewEpochAndExpiryDropStages) {
  begin();
  take(stage(1, 1, 0, 20));
  take(open_writer(2));
  EXPECT_EQ(admit(commit_stage(2, 1, {20})).kind, Kind::kGap);
  take(stage(2, 1, 0, 20));
  take(expire(2));
  take(open_writer(3));
  EXPECT_EQ(admit(commit_stage(3, 1, {20})).kind, Kind::kGap);
  EXPECT_EQ(admit(stage(3, 1, 1, 21)).kind, Kind::kGap);
  EXPECT_EQ(admit(stage(3, 1, 0, 20)).kind, Kind::kNew);
}

TEST_F(TableTest, OfTwoStagedCreatesTheFirstToEndHasTheName) {
  for (const Uuid& file : {kTheFile, kOther}) {
    EntryHead opens = head(EntryKind::kOpenWriter, file, kSecondWriter, 1);
    opens.name = "f";
    take(opens);
    EntryHead part = stage(1, 1, 0, 20);
    part.file = file, part.writer = kSecondWriter;
    take(part);
  }
  EXPECT_EQ(table_.find_name("f", table_.folded()), nullptr);
  EntryHead first = commit_stage(1, 1, {20});
  first.writer = kSecondWriter, first.name = "f";
  EntryHead second = first;
  second.file = kOther;
  take(second);
  EXPECT_EQ(admit(first).kind, Kind::kExists);
  EXPECT_EQ(admit(second).kind, Kind::kRepeat);
  EXPECT_EQ(table_.find_name("f", table_.folded())->id, kOther);
}

TEST_F(TableTest, ListsTheFilesBelowAPrefixAtACommitIndex) {
  uint64_t id = 0;
  for (const char* name : {"a/2", "a", "a0", "a/1", "b/1"}) take(create(Uuid{9, ++id}, name));
  const LogIndex before = table_.folded();
  take(head(EntryKind::kDelete, Uuid{9, 1}, {}));
  take(create(Uuid{9, ++id}, "a/3"));
  const auto names = [&](std::string_view prefix, LogIndex commit) {
    std::string all;
    for (const FileRow* file : table_.files_below(prefix, commit)) all += file->name + " ";
    return all;
  };
  EXPECT_EQ(names("a/", before), "a/1 a/2 ");
  EXPECT_EQ(names("a/", table_.folded()), "a/1 a/3 ");
  EXPECT_EQ(names("", before), "a a/1 a/2 a0 b/1 ");
  EXPECT_EQ(names("c", before), "");
}
}  // namespace
}  // namespace rs::hydfs
