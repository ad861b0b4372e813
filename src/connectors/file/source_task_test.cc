// A source that is alone, and so its own pacer: E1, E9, E10, and what it says of its input.
#include <gtest/gtest.h>

#include "base/error.h"
#include "connectors/connector_rig.h"
#include "engine/selection.h"

namespace rs {
namespace {
class SourceTaskTest : public ConnectorRig {
 protected:
  void prepare(const std::string& content) {
    world_.disk.put("/in", content);
    graph_.files = {{"/in", process_.directory->stat("/in").value()}};
    graph_.tasks = {{.name = "source", .kind = TaskKind::kSource, .outputs = {{.channels = {ChannelId(0)}}}},
                    {.name = "sink"}};
    graph_.channels = {{TaskId(0), TaskId(1)}};
    graph_.sources = {TaskId(0)};
  }
  void source(const std::string& content) {
    prepare(content);
    graph_.policy.split_bytes = 8;
    graph_.policy.first_epoch_bytes = graph_.policy.epoch_bytes = 16;
    live(0);
  }
  void live(uint64_t receiver_has) {
    start(TaskId(0));
    dial(0, receiver_has);
  }
  std::vector<uint64_t> ended() const {
    std::vector<uint64_t> epochs;
    for (const End& end : sent<End>(0)) epochs.push_back(end.epoch.value);
    return epochs;
  }
  // Until the input is at its end, the receiver acknowledging all it got.
  void finish() {
    for (int i = 0; i < 50 && !finished_ && failure_.ok(); ++i) {
      sync();
      if (!ended().empty()) acknowledge(0, ended().back());
    }
  }
};

class RefusesOdd : public Operator {  // lines that end with an x
 public:
  explicit RefusesOdd(bool copies) : copies_(copies) {}
  Status process(const Batch& in, Emitter& out) override {
    Status status;
    sound_.keep(in, [&](std::string_view line) {
      if (!line.ends_with('x')) return true;
      const std::string copy = "a copy of " + std::string(line);
      if (status.ok()) status = out.refuse(copies_ ? copy : line, make_error(ErrorId::kBrokenCsv, "it ends with an x"));
      return false;
    });
    return status.ok() && !sound_.runs.empty() ? out.emit(sound_.of(in)) : status;
  }

 private:
  const bool copies_;
  Selection sound_;
};

const std::string kText = "one\ntwo\nthree\nfour\nfive\nsix\nseven\neight\nnine\n";

TEST_F(SourceTaskTest, AnEpochEndsBehindItsDurableRecord) {
  source(kText);
  EXPECT_NE(text_sent(0), "") << "chunks may leave earlier (E1)";
  EXPECT_TRUE(ended().empty());
  sync();
  EXPECT_EQ(ended(), std::vector<uint64_t>{1});
  finish();
  EXPECT_TRUE(failure_.ok()) << failure_;
  EXPECT_TRUE(finished_);
  EXPECT_EQ(text_sent(0), kText);
  EXPECT_GT(ended().size(), 2u);
  EXPECT_TRUE(sent<End>(0).back().final);
  EXPECT_EQ(task_->counters().tuples_in.get(), 9u);
}

// By its bytes, not by what an error shows of it: many lines begin alike. And where a stage has made another line of
// it.
TEST_F(SourceTaskTest, ALineThatEndsTheJobIsToldWithItsNumber) {
  const std::string alike(100, 'a');
  for (const bool copies : {false, true}) {
    prepare("first\n" + alike + "1\n" + alike + "x\nlast\n");
    graph_.tasks[0].chain = {custom_operator([=] { return std::make_unique<RefusesOdd>(copies); })};
    live(0);
    sync();
    const ErrorDetails expected = {{"where", "/in:3"}};
    EXPECT_EQ(report_of(failure_).details, expected);
  }
}

// An input that is read in turn has another reader.
TEST_F(SourceTaskTest, SoIsALineOfAnInputThatIsReadInTurn) {
  for (const SourceBinding& source : {SourceBinding{.packed = true}, SourceBinding{.connector = "tail"}}) {
    graph_.source = source;
    prepare("first\nlast x\n");
    graph_.tasks[0].chain = {custom_operator([] { return std::make_unique<RefusesOdd>(false); })};
    live(0);
    sync();
    const ErrorDetails expected = {{"where", "/in:2"}};
    EXPECT_EQ(report_of(failure_).details, expected);
  }
}

// Each with its own place, in the order of the input, however the stage hands them over.
TEST_F(SourceTaskTest, LinesThatAreKeptAsideHaveTheirPlace) {
  for (const bool copies : {false, true}) {
    prepare("ax\nb\ncx\ncx\n");
    graph_.tasks[0].chain = {custom_operator([=] { return std::make_unique<RefusesOdd>(copies); })};
    graph_.tasks[0].outputs.push_back({.channels = {ChannelId(1)}, .refused = true});
    graph_.tasks.push_back({.name = "aside"});
    graph_.channels.push_back({TaskId(0), TaskId(2)});
    start(TaskId(0));
    dial(0, 0);
    dial(1, 0);
    const std::string made = copies ? "a copy of " : "", why = "\tRS1030 a line is not a whole CSV record\t" + made;
    EXPECT_EQ(text_sent(0), "b\n");
    EXPECT_EQ(text_sent(1), "/in byte 0" + why + "ax\n/in byte 5" + why + "cx\n/in byte 8" + why + "cx\n");
  }
}

// In each of its lives it goes on where its record says, and makes again what its receiver lacks.
TEST_F(SourceTaskTest, NothingIsLostOrRepeatedBetweenLives) {
  source(kText);
  std::string received;
  uint64_t has = 0;
  for (int life = 0; life < 20 && !finished_; ++life) {
    for (int i = 0; i < 3; ++i) sync();  // a few epochs, none acknowledged
    const std::vector<End> ends = sent<End>(0);
    for (const Data& data : sent<Data>(0)) {
      const bool whole = !ends.empty() && data.chunk.epoch == ends.front().epoch;
      if (whole) received += *data.chunk.payload;
    }
    if (!ends.empty()) {
      EXPECT_EQ(ends.front().epoch.value, has + 1);
      has = ends.front().epoch.value;
    }
    live(has);  // of what it got it holds one epoch, the rest comes again
  }
  EXPECT_TRUE(failure_.ok()) << failure_;
  EXPECT_TRUE(finished_);
  EXPECT_EQ(received, kText);
  EXPECT_EQ(task_->counters().tuples_in.get(), 9u) << "each line is counted once";
}

TEST_F(SourceTaskTest, AnEpochIsMadeAgainAsItWas) {
  source(kText);
  sync();
  ASSERT_FALSE(ended().empty());
  const uint64_t digest = sent<End>(0)[0].digest;
  const std::string text = text_sent(0);
  live(0);
  ASSERT_FALSE(sent<End>(0).empty());
  EXPECT_EQ(sent<End>(0)[0].digest, digest);
  EXPECT_EQ(text_sent(0).substr(0, 8), text.substr(0, 8));
}

TEST_F(SourceTaskTest, AnInputThatChangedStopsItBeforeTheEpochEnds) {
  source(kText);
  world_.clock.spend(1'000'000);
  world_.disk.overwrite("/in", 0, "ONE");
  sync();
  EXPECT_EQ(error_id(failure_), ErrorId::kInputChanged);
  EXPECT_TRUE(ended().empty());
}

TEST_F(SourceTaskTest, AnInputThatGrewIsReadToItsFirstSize) {
  source(kText);
  world_.disk.append("/in", "ten\n");
  finish();
  EXPECT_TRUE(finished_) << failure_;
  EXPECT_EQ(text_sent(0), kText);
}

TEST_F(SourceTaskTest, AReceiverThatLostWhatIsTrimmedStopsTheJob) {
  source(kText);
  finish();
  ASSERT_TRUE(finished_);
  dial(0, 0);
  EXPECT_EQ(error_id(failure_), ErrorId::kDataLoss) << "never go on quietly (E10)";
}

TEST_F(SourceTaskTest, AnEmptyInputEnds) {
  source("");
  finish();
  EXPECT_TRUE(finished_) << failure_;
  EXPECT_EQ(text_sent(0), "");
}
}  // namespace
}  // namespace rs
