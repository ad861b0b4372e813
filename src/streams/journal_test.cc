#include "streams/journal.h"

#include <gtest/gtest.h>

#include <random>

namespace rs::streams {
namespace {
struct RandomJournal {
  explicit RandomJournal(uint64_t seed) {
    std::mt19937_64 random(seed);
    bytes = encode_record(Checkpoint{.end = 100, .end_line = 7});
    bytes += encode_record(WriterOpened{1, {{1, 1}, 1}, "writer"});
    for (uint64_t sequence = 1, appends = 1 + random() % 8; sequence <= appends; ++sequence) {
      const std::string line = std::string(random() % 20, static_cast<char>('a' + sequence)) + "\n";
      Lines lines{.time_ns = static_cast<int64_t>(sequence) * 10, .bytes = 2 * line.size(), .lines = 2};
      if (random() % 2 == 0) lines.runs = {{"a.log", line.size()}, {"b.log", line.size()}};
      if (random() % 2 == 0) lines.key = {sequence, 1};
      offsets.push_back(100 + text.size());
      bytes += encode_record(lines) + line + line;
      text += line + line;
    }
    bytes += encode_record(Seal());
  }
  std::string bytes, text;
  std::vector<uint64_t> offsets;
};

TEST(Journal, ReplaysItsLinesAndFindsThemByTime) {
  for (uint64_t seed = 0; seed < 100; ++seed) {
    const RandomJournal made(seed);
    const std::optional<Replayed> replayed = replay(3, made.bytes);
    ASSERT_TRUE(replayed && replayed->sealed) << seed;
    const size_t appends = made.offsets.size();
    EXPECT_EQ(replayed->journal.bounds(),
              (Bounds{100, 100 + made.text.size(), 7, 7 + 2 * appends, 10, static_cast<int64_t>(10 * appends)}));
    std::string segment;
    for (const auto& piece : replayed->journal.segment()) segment += *piece;
    ASSERT_TRUE(segment.starts_with(made.text));
    const Index index = decode_index(segment.substr(made.text.size())).value();
    for (size_t i = 0; i < appends; ++i) EXPECT_EQ(index.offset_at(static_cast<int64_t>(i) * 10 + 1), made.offsets[i]);
    EXPECT_EQ(index.offset_at(1000), std::nullopt);
  }
}

TEST(Journal, DamageIsRefusedOrLeavesWholeLines) {
  std::mt19937_64 random(1);
  int refused = 0;
  for (uint64_t round = 0; round < 3'000; ++round) {
    std::string bytes = RandomJournal(round).bytes;
    bytes[random() % bytes.size()] = static_cast<char>(random());
    if (random() % 4 == 0) bytes.resize(random() % bytes.size());
    const std::optional<Replayed> replayed = replay(1, bytes);
    refused += replayed ? 0 : 1;
    if (!replayed) continue;
    const Bounds& bounds = replayed->journal.bounds();
    std::string text;
    replayed->journal.read(bounds.first, bytes.size(), &text);
    ASSERT_EQ(text.size(), bounds.bytes());
    ASSERT_EQ(count_lines(text), bounds.end_line - bounds.first_line);
  }
  EXPECT_GT(refused, 500);
}

TEST(Journal, NothingFollowsASealOrPrecedesTheCheckpoint) {
  const std::string checkpoint = encode_record(Checkpoint()), seal = encode_record(Seal());
  EXPECT_FALSE(replay(1, checkpoint).value().sealed);
  for (const std::string& bad : {seal, checkpoint + checkpoint, checkpoint + seal + seal, std::string()})
    EXPECT_FALSE(replay(1, bad));
}

TEST(Journal, ReadsAcrossItsBlocks) {
  std::string text(2 * hydfs::kMaxPayloadBytes + 10, '\n');
  for (size_t i = 0; i < text.size(); i += 7) text[i] = static_cast<char>('a' + i % 23);
  Journal journal(1, 5, 0);
  journal.add_text(std::string_view(text).substr(0, 3));
  journal.add_text(std::string_view(text).substr(3));
  std::string read;
  journal.read(5 + 1000, text.size(), &read);
  EXPECT_TRUE(read == text.substr(1000));
  EXPECT_EQ(journal.segment().at(1)->size(), hydfs::kMaxPayloadBytes);
}

TEST(Journal, TheWatermarkBelongsToTheLastRunOfItsAppend) {
  Journal journal(1, 0, 0);
  journal.add_index_rows({.bytes = 4, .lines = 2, .label = "host", .watermark_ns = 9, .runs = {{"a", 2}, {"b", 2}}});
  const Index& index = journal.index();
  ASSERT_EQ(index.rows.size(), 2u);
  EXPECT_EQ(index.rows[0].watermark_ns, std::nullopt);
  EXPECT_EQ(index.rows[1].watermark_ns, 9);
  EXPECT_EQ(index.names.at(index.rows[1].label) + " " + index.names.at(index.rows[1].log), "host b");
}
}  // namespace
}  // namespace rs::streams
