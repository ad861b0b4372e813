#include <gtest/gtest.h>

#include <random>

#include "engine/selection.h"
#include "format/text/scan.h"
#include "worker/tap_reader.h"
#include "worker/tap_server.h"

namespace rs {
namespace {
// One end of connections that deliver at once. Both ends know a connection by the same number.
class DirectNetwork final : public io::Network {
 public:
  StatusOr<io::Endpoint> listen(const io::Endpoint& at) override { return at; }
  StatusOr<io::Endpoint> bind_datagrams(const io::Endpoint& at) override { return at; }
  void send_datagram(const io::Endpoint&, std::string_view) override {}
  io::ConnectionId connect(const io::Endpoint&) override {
    events.emplace_back(io::Connected{io::ConnectionId(++connections)});
    return io::ConnectionId(connections);
  }
  Status send(io::ConnectionId connection, io::Frame frame) override {
    if (is_full) return absl::ResourceExhaustedError("full");
    EXPECT_LE(frame.body.size(), tap_frame_bounds().at(frame.type));
    sent_bytes += frame.body.size();
    peer->events.emplace_back(io::Received{connection, std::move(frame)});
    return Ok();
  }
  void close(io::ConnectionId) override {}
  std::vector<io::NetEvent> take() override { return std::exchange(events, {}); }

  DirectNetwork* peer = nullptr;
  std::vector<io::NetEvent> events;
  uint64_t connections = 0, sent_bytes = 0;
  bool is_full = false;
};

OperatorSpecPtr lines_with(char wanted) {
  struct Filter final : Operator {
    explicit Filter(char c) : wanted(c) {}
    Status process(const Batch& in, Emitter& out) override {
      selection.keep(in, [this](std::string_view line) { return line.find(wanted) != line.npos; });
      return out.emit(selection.of(in));
    }
    const char wanted;
    Selection selection;
  };
  return custom_operator([wanted] { return std::make_unique<Filter>(wanted); });
}

// A process with two tasks, each of which keeps the lines that contain an a and a b.
class Tap : public testing::Test, Emitter {
 protected:
  Tap() {
    task_side.peer = &reader_side;
    reader_side.peer = &task_side;
  }
  Status emit(const Batch& batch) override {
    for (const Run& run : batch.runs) written += text_of(batch, run);
    return Ok();
  }
  struct Place {
    uint32_t position = 0;
    std::vector<OperatorSpecPtr> finish;
  };
  TapReader open(const Place& tap, size_t tasks = 1, uint32_t layout = 1) {
    std::vector<TappedTask> all;
    for (uint32_t task = 0; task < tasks; ++task) all.push_back({.task = TaskId(task), .position = tap.position});
    return {&reader_side, layout, {.finish = tap.finish}, all};
  }
  TapReader::Round round(TapReader* reader, size_t most_rows = 1000) {
    server.flush();
    TapReader::Round next = reader->next_round(most_rows);
    for (const io::NetEvent& event : task_side.take()) refused += !server.handle(event);
    return next;
  }
  void pass(std::string_view lines, size_t task = 0) {
    const rs::Run all{0, static_cast<uint32_t>(lines.size())};
    ASSERT_TRUE(chains[task].process({lines, {&all, 1}}).ok());
  }

  using Run = rs::Run;
  DirectNetwork task_side, reader_side;
  const std::vector<OperatorSpecPtr> operators = {lines_with('a'), lines_with('b')};
  Chain chains[2] = {{operators, this}, {operators, this}};
  TapServer server{&task_side, 1, [this](TaskId task, size_t input) {
                     return task.value < 2 && input == 0 ? &chains[task.value] : nullptr;
                   }};
  std::string written;
  int refused = 0;
};

TEST_F(Tap, ShowsEachPositionOfAChainAndLeavesItsOutputAlone) {
  const std::string expected[] = {"a\nab\nb\n", "a\nab\n", "ab\n"};
  for (uint32_t position = 0; position <= 2; ++position) {
    TapReader reader = open({.position = position});
    pass("ab before the tap\n");
    round(&reader);
    pass("a\nab\nb\n");
    const TapReader::Round seen = round(&reader);
    EXPECT_EQ(seen.lines, expected[position]);
    EXPECT_FALSE(seen.skipped);
    EXPECT_EQ(std::exchange(written, ""), "ab before the tap\nab\n");
    server.handle(io::Closed{io::ConnectionId(reader_side.connections)});
  }
  task_side.sent_bytes = 0;
  pass("ab\n");
  server.flush();
  EXPECT_EQ(task_side.sent_bytes, 0);
  EXPECT_EQ(written, "ab\n");
}

TEST_F(Tap, TheReaderFinishesAFusedStage) {
  TapReader reader = open({.position = 1, .finish = {lines_with('c')}});
  round(&reader);
  pass("a\nac\nc\n");
  EXPECT_EQ(round(&reader).lines, "ac\n");
}

TEST_F(Tap, AReaderThatStopsGetsNothingBeyondItsCredit) {
  TapReader reader = open({});
  round(&reader);
  const std::string line = "ab" + std::string(97, '.') + "\n";
  for (int i = 0; i < 20'000; ++i) {
    pass(line + line);
    server.flush();
  }
  EXPECT_EQ(written.size(), 4'000'000);
  EXPECT_LT(task_side.sent_bytes, kMaxTapCreditBytes + kMaxTapCreditBytes / 10);
  EXPECT_TRUE(round(&reader).skipped);
}

TEST_F(Tap, AFullConnectionLosesLinesAndSaysSo) {
  TapReader reader = open({});
  round(&reader);
  pass("lost\n");
  task_side.is_full = true;
  EXPECT_EQ(round(&reader).rows, 0);
  task_side.is_full = false;
  pass("seen\n");
  const TapReader::Round seen = round(&reader);
  EXPECT_EQ(seen.lines, "seen\n");
  EXPECT_TRUE(seen.skipped);
}

TEST_F(Tap, TasksGetEqualShares) {
  TapReader reader = open({}, 2);
  round(&reader);
  pass("1\n2\n3\n4\n5\n", 0);
  pass("6\n7\n8\n", 1);
  EXPECT_EQ(round(&reader, 4).lines, "1\n2\n6\n7\n");
  EXPECT_EQ(reader.answering(), 2);
  reader_side.events.emplace_back(io::Closed{io::ConnectionId(2)});
  round(&reader);
  EXPECT_TRUE(reader.has_lost_task());
}

TEST_F(Tap, RefusesPlacesThatTheProcessLacksAndTooManyTaps) {
  const auto accepts = [this](uint64_t connection, const TapRequest& request) {
    return server.handle(io::Received{io::ConnectionId(connection), encode_tap(request)});
  };
  EXPECT_FALSE(accepts(1, {2, {}}));
  EXPECT_FALSE(accepts(2, {1, {.task = TaskId(2)}}));
  EXPECT_FALSE(accepts(3, {1, {.chain = 1}}));
  EXPECT_FALSE(accepts(4, {1, {.position = 3}}));
  for (uint64_t i = 0; i < TapServer::kMaxTaps; ++i) EXPECT_TRUE(accepts(10 + i, {1, {}}));
  EXPECT_FALSE(accepts(5, {1, {}}));
  EXPECT_FALSE(accepts(10, {1, {.position = 1}})) << "a tap keeps its place";
  EXPECT_TRUE(accepts(6, {1, {}}));
}

TEST_F(Tap, SamplesAreWholeLinesInOrderAndCompleteUnlessMarked) {
  TapReader reader = open({});
  round(&reader);
  std::mt19937 random(56);
  int complete = 0, skipped = 0, long_lines = 0;
  for (int i = 0; i < 300; ++i) {
    std::string passed;
    for (uint32_t batches = random() % 4; batches > 0; --batches) {
      const size_t length = random() % 8 == 0 ? random() % (kMaxTapLineBytes + 200'000) : random() % 50;
      const std::string lines = std::string(length, 'x') + "\n" + std::to_string(random()) + "\n";
      pass(lines);
      passed += lines;
    }
    const TapReader::Round seen = round(&reader);
    EXPECT_TRUE(passed.starts_with(seen.lines));
    EXPECT_EQ(seen.rows, count_newlines(seen.lines));
    EXPECT_TRUE(seen.lines.empty() || seen.lines.back() == '\n');
    EXPECT_TRUE(seen.lines.empty() || seen.lines == passed || seen.skipped);
    ++(seen.lines == passed ? complete : skipped);
    long_lines += seen.lines.size() > kMaxTapCreditBytes;
  }
  EXPECT_GT(std::min({complete, skipped, long_lines}), 0);
  EXPECT_EQ(refused, 0);
}
}  // namespace
}  // namespace rs
