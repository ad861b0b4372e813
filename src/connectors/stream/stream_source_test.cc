#include "connectors/stream/stream_source.h"

#include "connectors/source_rig.h"

namespace rs {
namespace {
class StreamSourceTest : public SourceRig {
 protected:
  TestStorage::Object& append(std::string_view text) { return storage_.append(Kind::kStream, "web", text); }
  void open(const Settings& settings = {}) {
    ASSERT_TRUE(resolve({"stream", {{"web"}}, settings}).ok());
    ASSERT_TRUE(start().ok());
  }
};

TEST_F(StreamSourceTest, AJobStartsAtTheOldestRetainedLine) {
  append("gone\nkept\n").first = 5;
  open();
  EXPECT_EQ(rest(), "kept\n");
}

TEST_F(StreamSourceTest, LatestMeansTheEndAtTheFirstStart) {
  append("old\n");
  open({{"from", "latest"}});
  append("while the task was down\n");
  ASSERT_TRUE(start().ok());
  EXPECT_EQ(rest(), "while the task was down\n") << "S8";
}

TEST_F(StreamSourceTest, UntilEndMeansTheEndAtTheFirstStart) {
  append("one\n");
  open({{"until", "end"}});
  append("two\n");
  ASSERT_TRUE(start().ok());
  EXPECT_EQ(rest(), "one\n");
  EXPECT_TRUE(ended_);
}

TEST_F(StreamSourceTest, AJobThatRetentionOvertookNamesWhatItMissed) {
  append("one\n");
  open();
  EXPECT_EQ(rest(), "one\n");
  append("two\nthree\n").first = 8;
  ASSERT_TRUE(start().ok());
  EXPECT_EQ(rest(), "");
  EXPECT_EQ(error_id(error_), ErrorId::kStreamExpired) << "S7";
  EXPECT_NE(report_of(error_).details.at(0).second.find("missed the 4 bytes from offset 4 to 8"), std::string::npos)
      << error_;
}

TEST_F(StreamSourceTest, RetentionUpToThePositionIsNoLoss) {
  append("one\n");
  open();
  EXPECT_EQ(rest(), "one\n");
  append("two\n").first = 4;
  EXPECT_EQ(rest(), "two\n");
  EXPECT_TRUE(error_.ok()) << error_;
}

TEST_F(StreamSourceTest, AReplayOfDeletedLinesFails) {
  append("one\n");
  open();
  rest();
  append("").first = 4;
  EXPECT_EQ(error_id(read(split_of(records_[0])).status()), ErrorId::kStreamExpired);
}

TEST_F(StreamSourceTest, SkipMissingContinuesAtTheOldestLineAndReportsTheGap) {
  append("one\n");
  open();
  EXPECT_EQ(rest(), "one\n");
  append("two\nthree\n").first = 8;
  graph_.source.skip_missing = true;
  ASSERT_TRUE(start().ok());
  EXPECT_EQ(rest(), "three\n");
  EXPECT_EQ(notes_,
            std::vector<std::string>{"skipped 4 bytes of stream:web that retention had deleted, from offset 4 to 8"});
  EXPECT_EQ(counters_.skipped_bytes.get(), 4U);
  graph_.source.skip_missing = false;
  append("four\n");
  ASSERT_TRUE(start().ok());
  EXPECT_EQ(rest(), "four\n") << "the skip was recorded";
}

TEST_F(StreamSourceTest, SkipMissingEndsAFiniteJobWhoseInputIsGone) {
  append("one\ntwo\n");
  graph_.policy.rate = 1;
  open({{"until", "end"}});
  append("three\nfour\n").first = 14;
  graph_.source.skip_missing = true;
  EXPECT_EQ(rest(), "");
  EXPECT_TRUE(ended_) << error_;
  EXPECT_EQ(counters_.skipped_bytes.get(), 8U);
}

TEST_F(StreamSourceTest, SkipMissingReplaysExactlyTheRetainedLinesOfAnySplits) {
  const std::string text = "a\nbb\nccc\n\ndddd\ne\n";
  TestStorage::Object& stream = append(text);
  open();
  graph_.source.skip_missing = true;
  for (uint64_t bytes = 1; bytes <= text.size(); ++bytes) {
    records_.clear();
    stream.first = 0;
    ASSERT_TRUE(start().ok());
    ASSERT_EQ(rest({.bytes = bytes}), text);
    for (uint64_t first = 2; first != 0; first = text.find('\n', first) + 1) {
      stream.first = first;
      ASSERT_TRUE(start().ok());
      counters_.skipped_bytes.set(0);
      std::string replayed;
      for (const LoggedSource& logged : records_) {
        const StatusOr<Blocks> blocks = read(split_of(logged));
        ASSERT_TRUE(blocks.ok()) << blocks.status();
        for (const auto& block : *blocks) replayed += block.second;
      }
      EXPECT_EQ(replayed, text.substr(first)) << bytes;
      EXPECT_EQ(counters_.skipped_bytes.get(), first) << bytes;
    }
  }
}

TEST_F(StreamSourceTest, LagAndExpiringBytesCountWhatIsNotAcknowledged) {
  append("one\ntwo\nthree\n").expiring = 8;
  open();
  next({.bytes = 4}).IgnoreError();
  EXPECT_EQ(counters_.lag_bytes.get(), 14u);
  EXPECT_EQ(counters_.expiring_bytes.get(), 8u);
  rest();
  acknowledge_all();
  EXPECT_EQ(counters_.lag_bytes.get(), 0u);
  EXPECT_EQ(counters_.expiring_bytes.get(), 0u);
  EXPECT_EQ(notes_.size(), 1u) << "the warning is given once";
}

TEST_F(StreamSourceTest, CountingDeletedLinesAgainDoesNotStopTheJob) {
  append("one\n");
  open();
  rest();
  append("two\n").first = 4;
  ASSERT_TRUE(start().ok());
  EXPECT_FALSE(read(split_of(records_[0])).ok());
  EXPECT_EQ(rest(), "two\n");
}

TEST_F(StreamSourceTest, ShortRepliesAreCompleted) {
  append("first line\nsecond line\n");
  storage_.longest_read = 3;
  open();
  EXPECT_EQ(rest({.bytes = 5}), "first line\nsecond line\n");
}

TEST_F(StreamSourceTest, AStreamThatWasCreatedAgainIsAnotherStream) {
  append("one\n");
  open();
  storage_.objects.clear();
  append("other\n");
  EXPECT_EQ(rest(), "");
  EXPECT_EQ(error_id(error_), ErrorId::kStreamMissing);
}

TEST(StreamPositionTest, RandomValuesRoundTrip) {
  io::SimRandom random(1, "positions");
  for (int round = 0; round < 500; ++round) {
    const uint64_t offset = random.below(uint64_t{2} << random.below(62));
    const StreamPosition position =
        decode_stream_position(encode_position(StreamPosition{offset, round % 2 == 0})).value();
    EXPECT_EQ(position.offset, offset);
    EXPECT_EQ(position.at_line, round % 2 == 0);
    const StreamExtent extent{derived_uuid("id"), offset, round % 3 == 0 ? std::optional(2 * offset) : std::nullopt};
    const std::string bytes = encode_extent(extent);
    EXPECT_EQ(decode_extent(bytes).value().end, extent.end);
    EXPECT_FALSE(decode_extent(bytes.substr(0, random.below(bytes.size()))));
  }
}
}  // namespace
}  // namespace rs
