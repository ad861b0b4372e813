#include "connectors/hydfs/remote_files.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "connectors/file/split_reader.h"
#include "connectors/test_storage.h"
#include "io/sim/random.h"

namespace rs {
namespace {
class RemoteFilesTest : public testing::Test {
 protected:
  void put(const std::string& path, std::string content) {
    const Uuid id = storage_.append(TestStorage::Kind::kFile, path, content).id;
    graph_.files.push_back(
        {.path = path, .at_start = {.type = io::FileStat::Type::kRegular, .size = content.size()}, .id = id});
    contents_.push_back(std::move(content));
  }
  RemoteFiles& inputs() {
    if (!inputs_) inputs_.emplace(graph_, &storage_, [this] { ++woken_; });
    return *inputs_;
  }
  void answer() { storage_.answer(); }
  const storage::Read& asked(size_t call) const { return std::get<storage::Read>(storage_.calls.at(call)->request); }
  // As a source does it.
  std::string lines_of(const Split& split) {
    while (!inputs().ready(split.file, split.begin, split.end)) answer();
    SplitReader reader(&graph_.files, &inputs());
    std::string lines;
    const Status status = reader.read(split, [&](std::string_view block) { return lines += block, Ok(); });
    EXPECT_TRUE(status.ok()) << status;
    inputs().release(split.file, split.begin, split.end);
    return lines;
  }

  Graph graph_;
  std::vector<std::string> contents_;
  TestStorage storage_;
  std::optional<RemoteFiles> inputs_;
  int woken_ = 0;
};

std::string some_lines(io::SimRandom* random, size_t bytes, size_t longest) {
  std::string text;
  while (text.size() < bytes) text += std::string(random->below(longest), 'x') + "\n";
  return text;
}

TEST_F(RemoteFilesTest, SplitsHaveTheirLines) {
  io::SimRandom random(1, "lines");
  for (const size_t longest : {100, 100'000, 900'000}) {
    put(absl::StrCat("f", longest), some_lines(&random, 5'000'000, longest));
  }
  put("unended", "one\ntwo");
  SplitDealer dealer(&graph_.files);
  std::vector<std::string> read(contents_.size());
  while (const std::optional<Split> split = dealer.next()) read[split->file] += lines_of(*split);
  for (size_t file = 0; file + 1 < read.size(); ++file) EXPECT_TRUE(read[file] == contents_[file]) << file;
  EXPECT_EQ(read.back(), "one\ntwo\n");
  EXPECT_EQ(inputs().held_bytes(), 0u);
}

// A replay may read from a replica what the first run has read in place, and must make the same chunks (E3).
TEST_F(RemoteFilesTest, BlocksAreReadInPlaceAndEndAsInALocalFile) {
  io::SimRandom random(3, "lines");
  for (const size_t longest : {100, 600'000}) {
    put(absl::StrCat("f", longest), some_lines(&random, 4'000'000, longest) + "unended");
    inputs_.reset();
    const auto file = static_cast<uint32_t>(contents_.size() - 1);
    const Split split{0, file, 70'001, contents_[file].size()};
    while (!inputs().ready(file, split.begin, split.end)) answer();
    SplitReader reader(&graph_.files, &inputs());
    const auto view = inputs().open(graph_.files[file].path, io::OpenMode::kRead).value();
    std::string lines;
    size_t in_place = 0;
    const auto check_block = [&](std::string_view block) {
      const uint64_t end = reader.block_offset() + block.size(), seen = end - (split.begin - 1);
      const uint64_t border = split.begin - 1 + (seen + kReadBytes - 1) / kReadBytes * kReadBytes;
      EXPECT_TRUE(end > split.end || contents_[file].find('\n', end) >= border) << "it ends with the last whole line";
      in_place += dynamic_cast<const ResidentFile&>(*view).bytes_at(reader.block_offset()).data() == block.data();
      lines += block;
      return Ok();
    };
    ASSERT_TRUE(reader.read(split, check_block).ok());
    EXPECT_TRUE(lines == contents_[file].substr(contents_[file].find('\n', split.begin - 1) + 1) + "\n");
    EXPECT_GT(in_place, 0u);
  }
}

TEST_F(RemoteFilesTest, WhatTwoSplitsNeedIsReadOnce) {
  io::SimRandom random(2, "lines");
  put("f", some_lines(&random, 8u << 20, 100));
  SplitDealer dealer(&graph_.files);
  std::optional<Split> split = dealer.next();
  while (split) {
    const std::optional<Split> next = dealer.next();
    if (next) inputs().ready(next->file, next->begin, next->end);
    lines_of(*split);
    split = next;
  }
  EXPECT_EQ(storage_.bytes_read, contents_[0].size());
}

TEST_F(RemoteFilesTest, ItComesInPiecesAndWakesTheTask) {
  put("f", std::string(20u << 20, '\n'));
  EXPECT_FALSE(inputs().ready(0, 0, 20u << 20));
  EXPECT_EQ(storage_.calls.size(), 8u) << "so many at once";
  EXPECT_EQ(asked(0).length, storage::kMaxTextBytes);
  answer();
  EXPECT_EQ(woken_, 8);
  EXPECT_FALSE(inputs().ready(0, 0, 20u << 20));
  EXPECT_EQ(asked(0).offset, 8u << 20);
}

TEST_F(RemoteFilesTest, NoCallCrossesTheBorderOfTwoEntries) {
  put("f", std::string(4u << 20, '\n'));
  EXPECT_FALSE(inputs().ready(0, 1u << 20, 2u << 20));
  ASSERT_EQ(storage_.calls.size(), 3u);
  EXPECT_EQ(asked(0).offset, (1u << 20) - 1);
  for (size_t call = 0; call < 3; ++call)
    EXPECT_EQ(asked(call).offset / storage::kMaxTextBytes,
              (asked(call).offset + asked(call).length - 1) / storage::kMaxTextBytes);
}

TEST_F(RemoteFilesTest, AnErrorIsToldWhereItIsRead) {
  put("f", "one\ntwo\n");
  EXPECT_FALSE(inputs().ready(0, 0, 8));
  storage_.objects.clear();
  answer();
  EXPECT_TRUE(inputs().ready(0, 0, 8));
  SplitReader reader(&graph_.files, &inputs());
  const Status status = reader.read({0, 0, 0, 8}, [](std::string_view) { return Ok(); });
  EXPECT_EQ(status.message(), "the cluster has no f");
}

TEST_F(RemoteFilesTest, ACompressedFileIsNoText) {
  put("logs.gz", "\x1f\x8b\x08\x04 and so on");
  EXPECT_FALSE(inputs().ready(0, 0, 4));
  answer();
  EXPECT_TRUE(inputs().ready(0, 0, 4));
  SplitReader reader(&graph_.files, &inputs());
  const Status status = reader.read({0, 0, 0, 4}, [](std::string_view) { return Ok(); });
  EXPECT_EQ(status.message(), "logs.gz is compressed, but this source reads only plain text");
}

TEST_F(RemoteFilesTest, AFileThatBecameShorterIsAnError) {
  put("f", "one\ntwo\n");
  EXPECT_FALSE(inputs().ready(0, 0, 8));
  storage_.objects.begin()->second.text = "one\n";
  while (!inputs().ready(0, 0, 8)) answer();
  SplitReader reader(&graph_.files, &inputs());
  EXPECT_TRUE(absl::IsFailedPrecondition(reader.read({0, 0, 0, 8}, [](std::string_view) { return Ok(); })));
}

TEST_F(RemoteFilesTest, OnlyInputsAreThere) {
  put("f", "one\n");
  EXPECT_TRUE(absl::IsNotFound(inputs().open("g", io::OpenMode::kRead).status()));
  EXPECT_TRUE(absl::IsPermissionDenied(inputs().open("f", io::OpenMode::kReadWrite).status()));
  EXPECT_TRUE(absl::IsPermissionDenied(inputs().remove("f")));
}
}  // namespace
}  // namespace rs
