#include "worker/node_inputs.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "engine/split_reader.h"
#include "io/sim/random.h"

namespace rs {
namespace {
class NodeInputsTest : public testing::Test {
 protected:
  void put(const std::string& path, std::string content) {
    graph_.files.push_back({path, {io::FileStat::Type::kRegular, 0, 1, content.size(), 7}});
    contents_.push_back(std::move(content));
  }
  NodeInputs& inputs() {
    if (!inputs_) {
      inputs_.emplace(
          graph_, [this](NodeMessage message) { asked_.push_back(std::get<ReadInput>(message)); },
          [this] { ++woken_; });
    }
    return *inputs_;
  }
  void answer() {  // all that was asked, the last question first
    for (std::vector<ReadInput> asked = std::exchange(asked_, {}); !asked.empty(); asked.pop_back()) {
      const ReadInput& ask = asked.back();
      read_ += ask.length;
      inputs().take({ask.call, contents_[ask.file].substr(ask.offset, ask.length), ""});
    }
  }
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
  std::vector<ReadInput> asked_;
  std::optional<NodeInputs> inputs_;
  uint64_t read_ = 0;
  int woken_ = 0;
};

std::string some_lines(io::SimRandom* random, size_t bytes, size_t longest) {
  std::string text;
  while (text.size() < bytes) text += std::string(random->below(longest), 'x') + "\n";
  return text;
}

TEST_F(NodeInputsTest, SplitsHaveTheirLines) {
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

TEST_F(NodeInputsTest, WhatTwoSplitsNeedIsReadOnce) {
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
  EXPECT_EQ(read_, contents_[0].size());
}

TEST_F(NodeInputsTest, ItComesInPiecesAndWakesTheTask) {
  put("f", std::string(20u << 20, '\n'));
  EXPECT_FALSE(inputs().ready(0, 0, 20u << 20));
  EXPECT_EQ(asked_.size(), 8u) << "so many at once";
  EXPECT_EQ(asked_[0].length, kMaxPieceBytes);
  answer();
  EXPECT_EQ(woken_, 8);
  EXPECT_FALSE(inputs().ready(0, 0, 20u << 20));
  EXPECT_EQ(asked_[0].offset, 8u << 20);
}

TEST_F(NodeInputsTest, NoCallCrossesTheBorderOfTwoEntries) {
  put("f", std::string(4u << 20, '\n'));
  EXPECT_FALSE(inputs().ready(0, 1u << 20, 2u << 20));
  ASSERT_EQ(asked_.size(), 3u);
  EXPECT_EQ(asked_[0].offset, (1u << 20) - 1);
  for (const ReadInput& call : asked_)
    EXPECT_EQ(call.offset / kMaxPieceBytes, (call.offset + call.length - 1) / kMaxPieceBytes) << call.offset;
}

TEST_F(NodeInputsTest, AnErrorIsToldWhereItIsRead) {
  put("f", "one\ntwo\n");
  EXPECT_FALSE(inputs().ready(0, 0, 8));
  inputs().take({asked_[0].call, "", "all replicas of f are away"});
  EXPECT_TRUE(inputs().ready(0, 0, 8));
  SplitReader reader(&graph_.files, &inputs());
  const Status status = reader.read({0, 0, 0, 8}, [](std::string_view) { return Ok(); });
  EXPECT_EQ(status.message(), "all replicas of f are away");
}

TEST_F(NodeInputsTest, ACompressedFileIsNoText) {
  put("logs.gz", "\x1f\x8b\x08\x04 and so on");
  EXPECT_FALSE(inputs().ready(0, 0, 4));
  answer();
  EXPECT_TRUE(inputs().ready(0, 0, 4));
  SplitReader reader(&graph_.files, &inputs());
  const Status status = reader.read({0, 0, 0, 4}, [](std::string_view) { return Ok(); });
  EXPECT_EQ(status.message(), "logs.gz is compressed, binary or in UTF-16, and a job on the cluster reads text");
}

TEST_F(NodeInputsTest, AFileThatBecameShorterIsAnError) {
  put("f", "one\ntwo\n");
  EXPECT_FALSE(inputs().ready(0, 0, 8));
  inputs().take({asked_[0].call, "one\n", ""});
  EXPECT_TRUE(inputs().ready(0, 0, 8));
  SplitReader reader(&graph_.files, &inputs());
  EXPECT_TRUE(absl::IsFailedPrecondition(reader.read({0, 0, 0, 8}, [](std::string_view) { return Ok(); })));
}

TEST_F(NodeInputsTest, OnlyInputsAreThere) {
  put("f", "one\n");
  EXPECT_TRUE(absl::IsNotFound(inputs().open("g", io::OpenMode::kRead).status()));
  EXPECT_TRUE(absl::IsPermissionDenied(inputs().open("f", io::OpenMode::kReadWrite).status()));
  EXPECT_TRUE(absl::IsPermissionDenied(inputs().remove("f")));
}
}  // namespace
}  // namespace rs
