#include "worker/node_stores.h"

#include <gtest/gtest.h>

namespace rs {
namespace {
class NodeStoresTest : public testing::Test {
 protected:
  template <class Content>
  std::vector<Content> said() const {
    std::vector<Content> found;
    for (const NodeMessage& message : said_) {
      if (const auto* content = std::get_if<Content>(&message)) found.push_back(*content);
    }
    return found;
  }
  std::unique_ptr<Log> open_log() {
    return stores_.open(TaskId(1), Incarnation(5), &found_, [this] { ++woken_; }).value();
  }
  std::unique_ptr<Sink> open_sink() {
    return stores_.open(TaskId(2), Incarnation(5), "out", &token_, [this] { ++woken_; });
  }

  std::vector<NodeMessage> said_;
  NodeStores stores_{[this](NodeMessage message) { said_.push_back(std::move(message)); }};
  LogContents found_;
  std::string token_;
  int woken_ = 0;
};

TEST_F(NodeStoresTest, ALogOpensWithWhatIsThere) {
  const std::unique_ptr<Log> log = open_log();
  EXPECT_TRUE(absl::IsUnavailable(log->status()));
  EXPECT_FALSE(stores_.open());
  stores_.handle(LogRecords{TaskId(1), 7, {"seven", "eight"}});
  EXPECT_TRUE(absl::IsUnavailable(log->status()));
  stores_.handle(LogRecords{TaskId(1), 9, {"nine"}, true, 9});
  EXPECT_TRUE(log->status().ok());
  EXPECT_TRUE(stores_.open());
  EXPECT_EQ(woken_, 2);
  ASSERT_EQ(found_.records.size(), 3u);
  EXPECT_EQ(found_.records[0].position, 7u);
  EXPECT_EQ(found_.records[2].bytes, "nine");
  EXPECT_EQ(log->durable_end(), 9u);
  EXPECT_EQ(log->live_bytes(), 14u);

  EXPECT_EQ(log->append("ten"), 10u);
  EXPECT_EQ(log->durable_end(), 9u);
  stores_.handle(LogDurable{TaskId(1), 10});
  EXPECT_EQ(log->durable_end(), 10u);
  log->trim(9);
  EXPECT_EQ(log->live_bytes(), 7u);
  log->trim(9);
  EXPECT_EQ(said<TrimLog>().size(), 1u);
  EXPECT_EQ(said<AppendLog>().at(0).record, "ten");
}

TEST_F(NodeStoresTest, TwoReadersOfOneLogTakeTurns) {
  LogContents also_found;
  const std::unique_ptr<Log> first = open_log();
  const std::unique_ptr<Log> second = stores_.open(TaskId(1), Incarnation(5), &also_found, [] {}).value();
  for (const size_t requests : {1, 2}) {
    EXPECT_EQ(said<OpenLog>().size(), requests);
    EXPECT_FALSE(stores_.open());
    stores_.handle(LogRecords{TaskId(1), 7, {"seven"}, true, 7});
  }
  EXPECT_TRUE(stores_.open());
  EXPECT_EQ(found_.records.size(), 1u);
  EXPECT_EQ(also_found.records.size(), 1u);
}

TEST_F(NodeStoresTest, AnEmptyLogGoesOnWhereItWasTrimmed) {
  const std::unique_ptr<Log> log = open_log();
  stores_.handle(LogRecords{TaskId(1), 0, {}, true, 57});
  EXPECT_TRUE(log->status().ok());
  EXPECT_EQ(log->append("a"), 58u);
}

TEST_F(NodeStoresTest, ASinkStaysOnlyAFewPiecesAheadOfItsNode) {
  const std::unique_ptr<Sink> sink = open_sink();
  stores_.handle(SinkTaken{TaskId(2), 0});
  stores_.handle(SinkOpened{TaskId(2)});
  const auto piece = std::make_shared<const std::string>(kMaxPieceBytes, 'x');
  for (int i = 0; i < 20 && !sink->is_congested(); ++i) sink->write({piece});
  EXPECT_EQ(said<AppendSink>().size(), 8u);
  stores_.handle(SinkTaken{TaskId(2), 1});
  EXPECT_FALSE(sink->is_congested());
  stores_.handle(SinkTaken{TaskId(2), 9});
  EXPECT_TRUE(absl::IsDataLoss(sink->status()));
}

TEST_F(NodeStoresTest, ASinkDoesNotWaitForANodeThatReportsNoPieces) {
  const std::unique_ptr<Sink> sink = open_sink();
  stores_.handle(SinkOpened{TaskId(2)});
  sink->append("one", Sink::Bytes(10, std::make_shared<const std::string>(kMaxPieceBytes, 'x')));
  EXPECT_FALSE(sink->is_congested());
  stores_.handle(SinkCommitted{TaskId(2), 1});
  EXPECT_FALSE(stores_.waits());
}

TEST_F(NodeStoresTest, ALogWithAHoleIsRefused) {
  const std::unique_ptr<Log> log = open_log();
  stores_.handle(LogRecords{TaskId(1), 7, {"seven"}});
  stores_.handle(LogRecords{TaskId(1), 9, {"nine"}, true, 9});
  EXPECT_TRUE(absl::IsDataLoss(log->status()));
}

TEST_F(NodeStoresTest, AFencedWriterKnows) {
  const std::unique_ptr<Log> log = open_log();
  stores_.handle(LogRecords{TaskId(1), 0, {}, true, 0});
  EXPECT_FALSE(stores_.fenced());
  stores_.handle(StoreFailed{TaskId(1), absl::StatusCode::kFailedPrecondition, "a newer writer has taken over"});
  EXPECT_TRUE(absl::IsFailedPrecondition(log->status()));
  EXPECT_TRUE(stores_.fenced());
}

TEST_F(NodeStoresTest, AnEpochIsOneAppendInPieces) {
  const std::unique_ptr<Sink> sink = open_sink();
  EXPECT_TRUE(absl::IsUnavailable(sink->status()));
  stores_.handle(SinkOpened{TaskId(2), "the last token"});
  EXPECT_TRUE(sink->status().ok());
  EXPECT_EQ(token_, "the last token");
  const auto part = std::make_shared<const std::string>(700'000, 'x');
  sink->append("one", {part, part, part});
  sink->append("two", {});
  const std::vector<AppendSink> pieces = said<AppendSink>();
  ASSERT_EQ(pieces.size(), 4u);
  EXPECT_EQ(pieces[0].bytes.size(), kMaxPieceBytes);
  EXPECT_EQ(pieces[0].bytes.size() + pieces[1].bytes.size() + pieces[2].bytes.size(), 2'100'000u);
  EXPECT_FALSE(pieces[1].last);
  EXPECT_TRUE(pieces[2].last && pieces[3].last);
  EXPECT_EQ(pieces[2].token + pieces[3].token, "onetwo");
  EXPECT_EQ(sink->committed(), 0u);
  stores_.handle(SinkCommitted{TaskId(2), 1});
  EXPECT_EQ(sink->committed(), 1u);
}

TEST_F(NodeStoresTest, WhatIsSaidOfATaskThatHasEndedIsNoMatter) {
  open_log().reset();
  stores_.handle(LogDurable{TaskId(1), 10});
  EXPECT_EQ(woken_, 0);
}
}  // namespace
}  // namespace rs
