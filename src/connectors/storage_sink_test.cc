#include "connectors/storage_sink.h"

#include <gtest/gtest.h>

#include "connectors/test_storage.h"

namespace rs {
namespace {
class StorageSinkTest : public testing::Test {
 protected:
  std::unique_ptr<Sink> open(uint64_t epoch, const std::string& scheme = "stream", bool temporary = false) {
    const SinkConnector& connector = *find_sink(scheme);
    spec_.path = "out";
    if (spec_.config.empty())
      spec_.config = storage_.resolve([&](Resolver* r) { return connector.resolve({scheme, "out"}, r); }).value();
    std::unique_ptr<Sink> sink =
        connector.open({spec_, &storage_, {derived_uuid("w"), epoch}, "job", temporary, &token_});
    settle(sink.get());
    return sink;
  }
  void settle(Sink* sink) {
    while (!storage_.calls.empty()) step(sink);
  }
  void step(Sink* sink) {
    storage_.answer();
    sink->committed();
  }
  static Sink::Bytes bytes(std::string text) { return {std::make_shared<const std::string>(std::move(text))}; }
  TestStorage::Object& output() { return storage_.objects.begin()->second; }

  TestStorage storage_;
  SinkSpecPhysical spec_;
  std::string token_;
};

TEST_F(StorageSinkTest, EpochsThatWaitBecomeOneAppendWithTheLastToken) {
  const auto sink = open(1);
  for (const char* epoch : {"a", "b", "c"}) sink->append(epoch, bytes(epoch + std::string("\n")));
  settle(sink.get());
  EXPECT_EQ(sink->committed(), 3u);
  EXPECT_EQ(output().text, "a\nb\nc\n");
  EXPECT_EQ(output().writers.begin()->second.state.sequence, 2u);
  open(2);
  EXPECT_EQ(token_, "c");
}

TEST_F(StorageSinkTest, PartsThatAFailoverLostAreSentAgain) {
  const std::string text = std::string(3 * storage::kMaxTextBytes, 'x') + "\n";
  const auto sink = open(1);
  sink->append("t", bytes(text));
  step(sink.get());
  step(sink.get());
  output().writers.begin()->second.parts = 0;
  settle(sink.get());
  EXPECT_TRUE(output().text == text);
}

TEST_F(StorageSinkTest, AnOlderIncarnationIsFenced) {
  const auto older = open(1), newer = open(2);
  older->append("t", bytes("late\n"));
  settle(older.get());
  EXPECT_EQ(error_id(older->status()), ErrorId::kFsFenced);
  EXPECT_EQ(output().text, "");
}

TEST_F(StorageSinkTest, AStreamKeepsTheLogOfEachLine) {
  const auto sink = open(1);
  for (const char* log : {"a.log", "a.log", "b.log"}) {
    sink->set_log(log);
    sink->write(bytes("line\n"));
  }
  sink->append("t", {});
  settle(sink.get());
  EXPECT_EQ(output().spans, (std::vector<storage::Span>{{"a.log", 10}, {"b.log", 5}}));
}

TEST_F(StorageSinkTest, OnlyAWriterWithoutStateMayBeForgotten) {
  for (const bool temporary : {true, false}) {
    const auto sink = open(1, "stream", temporary);
    output().writers.clear();
    sink->append("t", bytes("line\n"));
    settle(sink.get());
    EXPECT_EQ(sink->status().ok(), temporary);
    EXPECT_EQ(output().text, "line\n");
  }
}

TEST_F(StorageSinkTest, AnUnfinishedLastLineIsEndedOnce) {
  storage_.append(TestStorage::Kind::kFile, "out", "unfinished");
  for (const uint64_t epoch : {1, 2}) {
    const auto sink = open(epoch, "hydfs");
    sink->append("t", bytes("line\n"));
    settle(sink.get());
  }
  EXPECT_EQ(output().text, "unfinished\nline\nline\n");
}
}  // namespace
}  // namespace rs
