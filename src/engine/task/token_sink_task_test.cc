// E12: what a sink whose output keeps tokens has written, and when.
#include <gtest/gtest.h>

#include "base/broken.h"
#include "engine/log/task_log.h"
#include "engine/task/task_rig.h"

namespace rs {
namespace {
class Output : public SinkStore {
 public:
  std::unique_ptr<Sink> open(TaskId, Incarnation, const std::string&, std::string* last_token,
                             std::function<void()>) override {
    *last_token = token;
    open_.clear();
    return std::make_unique<Handle>(this);
  }
  std::string content, token, open_;  // open_: written, and of no append yet
  uint64_t appends = 0;
  uint64_t most_bytes = UINT64_MAX, most_appends = UINT64_MAX;  // After the latter it is congested.
  uint64_t uncommitted = 0;  // So many of the last appends are not reported as committed.

 private:
  struct Handle : Sink {
    explicit Handle(Output* output) : to(*output) {}
    void write(Bytes bytes) override {
      for (const auto& piece : bytes) to.open_ += *piece;
    }
    void drop() override { to.open_.clear(); }
    void append(std::string token, Bytes bytes) override {
      write(std::move(bytes));
      if (is_congested()) return drop();
      to.content += std::exchange(to.open_, {});
      to.token = std::move(token);
      ++to.appends;
      ++done;
    }
    uint64_t committed() override { return done - std::min(done, to.uncommitted); }
    Status status() override { return Ok(); }
    uint64_t most_append_bytes() const override { return to.most_bytes; }
    bool is_congested() override { return to.appends >= to.most_appends; }
    Output& to;
    uint64_t done = 0;
  };
};

class TokenSinkTaskTest : public TaskRig {
 protected:
  explicit TokenSinkTaskTest(TaskKind senders = TaskKind::kSource) {
    sinks_ = &output_;
    for (uint32_t s = 0; s < 2; ++s) {
      graph_.tasks.push_back({.name = "sender", .kind = senders});
      graph_.channels.push_back({TaskId(s), TaskId(2)});
    }
    TaskSpec spec{.name = "sink", .kind = TaskKind::kSink, .in = {ChannelId(0), ChannelId(1)}};
    spec.sink = SinkSpecPhysical{.mode = SinkMode::kToken, .path = "out"};
    graph_.tasks.push_back(spec);
    live();
  }
  void live() {
    start(TaskId(2));
    for (uint32_t c = 0; c < 2; ++c) welcome(c), got_[c] = 0;
    run();
  }
  void bring(uint32_t channel, const Chunk& chunk) {
    say(channel, Data{got_[channel]++, chunk});
    digests_[channel] += chunk.digest;
    run();
  }
  void end(uint32_t channel, uint64_t number) {
    say(channel, End{.epoch = Epoch(number),
                     .chunks = std::exchange(got_[channel], 0),
                     .digest = std::exchange(digests_[channel], 0),
                     .time_ns = 1});
    run();
  }
  void end_both(uint64_t number) {
    end(0, number);
    end(1, number);
  }
  Output output_;
  uint32_t got_[2] = {};
  uint64_t digests_[2] = {};
};

TEST_F(TokenSinkTaskTest, WhatNothingCanComeBeforeIsWrittenWhileTheEpochIsOpen) {
  bring(0, lines(1, 2, "two\n"));
  EXPECT_EQ(output_.open_, "") << "the other may bring splits 0 and 1";
  bring(1, lines(1, 1, "one\n"));
  EXPECT_EQ(output_.open_, "one\n") << "the other is beyond it";
  bring(1, lines(1, 1, "more of one\n"));
  bring(1, lines(1, 4, "four\n"));
  EXPECT_EQ(output_.open_, "one\nmore of one\ntwo\n");
  end(0, 1);
  EXPECT_EQ(output_.open_, "one\nmore of one\ntwo\nfour\n") << "nothing comes from there any more";
  EXPECT_EQ(output_.appends, 0u);
  end(1, 1);
  EXPECT_EQ(output_.content, "one\nmore of one\ntwo\nfour\n");
  EXPECT_EQ(decode_token(output_.token)->tuples, 4u);
  EXPECT_EQ(acknowledged(0), 1u);
}

TEST_F(TokenSinkTaskTest, ADiscardedEpochLeavesNothing) {
  bring(0, lines(1, 0, "half\n"));
  EXPECT_EQ(output_.open_, "half\n");
  say(0, Broken{});
  EXPECT_EQ(output_.open_, "");
  for (uint32_t c = 0; c < 2; ++c) welcome(c), got_[c] = 0, digests_[c] = 0;
  bring(0, lines(1, 0, "half\n"));
  bring(0, lines(1, 0, "other half\n"));
  end(0, 1);
  end(1, 1);
  EXPECT_EQ(output_.content, "half\nother half\n");
  EXPECT_EQ(decode_token(output_.token)->tuples, 2u);
  live();
  end(0, 2);
  bring(1, lines(2, 1, "more\n"));
  end(1, 2);
  EXPECT_EQ(decode_token(output_.token)->tuples, 3u) << "the next life counts on";
}

TEST_F(TokenSinkTaskTest, EmptyEpochsShareARecordAndAppendNothing) {
  for (uint64_t epoch = 1; epoch <= 5; ++epoch) end_both(epoch);
  EXPECT_EQ(acknowledged(0), 0u);
  sync();
  EXPECT_EQ(acknowledged(0), 1u);
  sync();
  EXPECT_EQ(acknowledged(0), 5u);
  EXPECT_EQ(records(), 1u);
  EXPECT_EQ(output_.appends, 0u);
  live();
  EXPECT_EQ(acknowledged(0), 5u);
}

TEST_F(TokenSinkTaskTest, AnEmptyEpochWaitsForTheAppendsBeforeIt) {
  output_.uncommitted = 1;
  bring(0, lines(1, 0, "one\n"));
  end_both(1);
  end_both(2);
  EXPECT_EQ(records(), 0u);
  output_.uncommitted = 0;
  run();
  sync();
  EXPECT_EQ(acknowledged(0), 2u);
}

TEST_F(TokenSinkTaskTest, TheNextLifeTakesTheLaterToken) {
  bring(0, lines(1, 0, "one\n"));
  end_both(1);
  end_both(2);
  sync();
  live();
  EXPECT_EQ(acknowledged(0), 2u) << "from the log";
  output_.uncommitted = 1;  // The record is not trimmed yet.
  bring(0, lines(3, 1, "three\n"));
  end_both(3);
  live();
  EXPECT_EQ(acknowledged(0), 3u) << "from the output";
  EXPECT_EQ(decode_token(output_.token)->tuples, 2u);
}

TEST_F(TokenSinkTaskTest, ACommittedAppendTrimsTheLog) {
  end_both(1);
  sync();
  bring(0, lines(2, 0, "two\n"));
  end_both(2);
  EXPECT_EQ(records(), 0u);
}

struct SendersWithoutOrder : TokenSinkTaskTest {
  SendersWithoutOrder() : TokenSinkTaskTest(TaskKind::kTransparent) {}
};
TEST_F(SendersWithoutOrder, TheWholeEpochIsSorted) {
  bring(0, lines(1, 2, "two\n"));
  bring(1, lines(1, 3, "three\n"));
  bring(1, lines(1, 1, "one\n"));
  EXPECT_EQ(output_.open_, "");
  end(0, 1);
  end(1, 1);
  EXPECT_EQ(output_.content, "one\ntwo\nthree\n");
}

class DividedEpochTest : public TokenSinkTaskTest {
 protected:
  // The sink restarts after two parts, and the channels then take turns in another order.
  void write_with_restart() {
    output_.most_bytes = 4;
    output_.most_appends = 2;
    for (const uint32_t first : {0U, 1U}) {
      live();
      for (const uint32_t channel : {first, 1 - first}) {
        for (uint64_t split = channel; split < 8; split += 2)
          bring(channel, lines(1, split, std::to_string(split) + "\n"));
        end(channel, 1);
      }
      if (first == 1) return;
      EXPECT_EQ(output_.content, "0\n1\n2\n3\n");
      EXPECT_EQ(acknowledged(0), 0u);
      output_.most_appends = UINT64_MAX;
    }
  }
};

TEST_F(DividedEpochTest, AReplaySkipsThePartsThatTheOutputHas) {
  write_with_restart();
  EXPECT_EQ(output_.content, "0\n1\n2\n3\n4\n5\n6\n7\n");
  EXPECT_EQ(output_.appends, 4u);
  EXPECT_EQ(decode_token(output_.token).value().tuples, 8u);
  EXPECT_EQ(acknowledged(0), 1u);
}

TEST_F(DividedEpochTest, ASinkThatRejectsRowsDividesItToo) {
  graph_.tasks.back().sink.value().rejects_rows = true;
  write_with_restart();
  EXPECT_EQ(output_.content, "0\n1\n2\n3\n4\n5\n6\n7\n");
  EXPECT_EQ(output_.appends, 4u);
  EXPECT_EQ(decode_token(output_.token).value().tuples, 8u);
  EXPECT_EQ(acknowledged(0), 1u);
}

TEST_F(DividedEpochTest, WithoutThatRuleLinesAreRepeated) {
  const ScopedVariant variant(Variant::kPartsRepeated);
  write_with_restart();
  EXPECT_EQ(output_.content, "0\n1\n2\n3\n0\n1\n2\n3\n4\n5\n6\n7\n");
}
}  // namespace
}  // namespace rs
