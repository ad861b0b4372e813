#include "connectors/hydfs/hydfs_tail.h"

#include "absl/strings/str_cat.h"
#include "connectors/source_rig.h"

namespace rs {
namespace {
class HydfsTailTest : public SourceRig {
 protected:
  HydfsTailTest() { graph_.revision = kCurrentRevision; }
  void append(const std::string& name, std::string_view text) { storage_.append(Kind::kFile, name, text); }
  void remove(const std::string& name) { storage_.objects.erase({Kind::kFile, name}); }
  void open(const std::string& name) {
    ASSERT_TRUE(resolve({"tail:hydfs", {{name}}}).ok());
    ASSERT_TRUE(start().ok());
  }
  void record_idle_epochs() {
    while (source_->has_moved()) records_.push_back({{.shares = {{}}, .position = source_->position()}});
  }
};

TEST_F(HydfsTailTest, ANamedFileHasToExistButAPrefixNeedNot) {
  EXPECT_EQ(error_id(resolve({"tail:hydfs", {{"log"}}})), ErrorId::kFileMissing);
  open("logs/");
  EXPECT_EQ(rest(), "");
  append("logs/a", "one\n");
  append("other", "not followed\n");
  EXPECT_EQ(rest(), "one\n");
}

TEST_F(HydfsTailTest, AnUnfinishedLineWaitsAndHoldsUpNoOtherFile) {
  append("logs/a", "one\ntw");
  append("logs/b", "three\n");
  open("logs/");
  EXPECT_EQ(rest(), "one\nthree\n");
  const uint64_t bytes_read = storage_.bytes_read;
  EXPECT_EQ(rest(), "");
  EXPECT_EQ(storage_.bytes_read, bytes_read) << "it is read again only after it has grown";
  append("logs/a", "o\n");
  EXPECT_EQ(rest(), "two\n");
}

TEST_F(HydfsTailTest, AFileThatWasCreatedAgainIsReadFromItsStart) {
  append("log", "one\n");
  open("log");
  EXPECT_EQ(rest(), "one\n");
  acknowledge_all();
  remove("log");
  append("log", "two\nthree\n");
  EXPECT_EQ(rest(), "two\nthree\n");
}

TEST_F(HydfsTailTest, BytesThatWereRemovedUnreadStopEveryStartUntilTheyAreSkipped) {
  append("logs/a", "one\n");
  append("logs/b", "two\n");
  open("logs/");
  EXPECT_EQ(next().value(), "one\n");
  remove("logs/b");
  for (int attempt = 0; attempt < 2; ++attempt) {
    EXPECT_EQ(rest(), "");
    EXPECT_EQ(error_, Ok()) << "the position is recorded first";
    record_idle_epochs();
    EXPECT_EQ(error_id(next().status()), ErrorId::kSourceVanished);
    ASSERT_TRUE(start().ok());
  }
  for (const bool skips : {true, false}) {
    graph_.source.skip_missing = skips;
    ASSERT_TRUE(start().ok());
    append("logs/a", "more\n");
    EXPECT_EQ(rest(), "more\n");
    record_idle_epochs();
    EXPECT_EQ(next().status(), Ok());
    EXPECT_EQ(notes_.size(), 1u);
  }
}

TEST_F(HydfsTailTest, AnUnfinishedLineMayBeRemovedWhileTheJobIsStopped) {
  append("logs/a", "one\ntw");
  open("logs/");
  EXPECT_EQ(rest(), "one\n");
  acknowledge_all();
  remove("logs/a");
  ASSERT_TRUE(start().ok());
  EXPECT_EQ(rest(), "");
  EXPECT_FALSE(source_->has_moved());
}

TEST_F(HydfsTailTest, AReplayOfARemovedFileStopsTheJobOrIsSkipped) {
  append("log", "one\n");
  open("log");
  EXPECT_EQ(rest(), "one\n");
  remove("log");
  ASSERT_TRUE(start().ok());
  EXPECT_EQ(error_id(read(split_of(records_[0])).status()), ErrorId::kSourceVanished);
  graph_.source.skip_missing = true;
  ASSERT_TRUE(start().ok());
  EXPECT_EQ(read(split_of(records_[0])).value(), Blocks());
}

TEST_F(HydfsTailTest, BytesThatWereRemovedUnreadAreOnlyReportedByAnEarlierJob) {
  graph_.revision = kRevision050;
  append("logs/a", "one\n");
  append("logs/b", "two\n");
  open("logs/");
  EXPECT_EQ(next().value(), "one\n");
  remove("logs/b");
  EXPECT_EQ(rest(), "");
  EXPECT_EQ(notes_, std::vector<std::string>{"hydfs:logs/b was removed before its last 4 bytes were read"});
  acknowledge_all();
  EXPECT_EQ(counters_.lag_bytes.get(), 0u);
}

TEST_F(HydfsTailTest, ThePositionDoesNotGrowWithRemovedFiles) {
  open("logs/");
  for (int day = 0; day < 400; ++day) {
    append(absl::StrCat("logs/", day), "line\n");
    remove(absl::StrCat("logs/", day - 3));
    ASSERT_EQ(next().value(), "line\n") << day;
    acknowledge_all();
    ASSERT_LE(decode_hydfs_tail_position(records_.front().record.position).value().files.size(), 80u);
  }
  ASSERT_TRUE(start().ok());
  EXPECT_EQ(rest(), "");
}

TEST_F(HydfsTailTest, ManyFilesAreReadOnceAcrossRestarts) {
  io::SimRandom random(1, "files");
  open("logs/");
  size_t written = 0, taken = 0;
  for (int round = 0; round < 400; ++round) {
    for (uint64_t n = random.below(3); n > 0; --n, written += 5)
      append(absl::StrCat("logs/", random.below(90)), "line\n");
    if (taken < written) taken += next().value().value().size();
    if (random.below(3) == 0) acknowledge_all();
    if (random.below(5) == 0) {
      ASSERT_TRUE(start().ok());
    }
  }
  EXPECT_EQ(taken + rest().size(), written);
  acknowledge_all();
  EXPECT_EQ(counters_.lag_bytes.get(), 0u);
}

TEST_F(HydfsTailTest, ACompressedFileIsRefused) {
  append("log.gz", "\x1f\x8b\x08\x04 and so on");
  open("log.gz");
  EXPECT_EQ(rest(), "");
  EXPECT_EQ(error_id(error_), ErrorId::kInputKind);
}
}  // namespace
}  // namespace rs
