#include "worker/node_message.h"

#include <gtest/gtest.h>

#include "engine/log/log.h"
#include "io/sim/random.h"

namespace rs {
namespace {
std::vector<NodeMessage> node_messages() {
  ProcessReport report{.job = "j1", .process = ProcessId(2), .incarnation = Incarnation(3)};
  report.tasks = {{.task = TaskId(4), .tuples_in = 5}};
  return {TaskReport{report},
          OpenLog{TaskId(1)},
          AppendLog{TaskId(1), "a record"},
          TrimLog{TaskId(1), 300},
          OpenSink{TaskId(2)},
          AppendSink{TaskId(2), "a token", "lines\n", true},
          StorageRequest{9, "a request", "its text"},
          Peers{"a job's record", {"unix:/tmp/a", ""}},
          LogRecords{TaskId(1), 7, {"seven", "", "nine"}, true, 9},
          LogDurable{TaskId(1), 9},
          SinkOpened{TaskId(2), "a token"},
          SinkCommitted{TaskId(2), 12},
          StoreFailed{TaskId(2), absl::StatusCode::kFailedPrecondition, "a newer writer has taken over"},
          StorageReply{9, "a reply", "some bytes of a file"},
          StopTask{},
          DropSink{TaskId(2)},
          SinkTaken{TaskId(2), 9},
          CancelRequest{9},
          NextPlan{random_uuid(1, 2), true, "a plan"}};
}

TEST(NodeMessage, EachComesBackAsItWasWritten) {
  const std::vector<NodeMessage> all = node_messages();
  ASSERT_EQ(all.size(), std::variant_size_v<NodeMessage>);
  for (const NodeMessage& message : all) {
    const io::Frame frame = encode_message(message);
    const StatusOr<NodeMessage> back = decode_message(frame);
    ASSERT_TRUE(back.ok()) << message.index();
    EXPECT_EQ(back->index(), message.index());
    EXPECT_EQ(encode_message(*back), frame) << message.index();
  }
  const auto sink = std::get<AppendSink>(decode_message(encode_message(all[5])).value());
  EXPECT_EQ(sink.token, "a token");
  EXPECT_EQ(sink.bytes, "lines\n");
}

TEST(NodeMessage, ItsNumberOnTheWireStays) {
  EXPECT_EQ(encode_message(OpenLog{}).type, 81);
  EXPECT_EQ(encode_message(StopTask{}).type, 94);
  EXPECT_EQ(encode_message(DropSink{}).type, 95);
  EXPECT_EQ(encode_message(SinkTaken{}).type, 128);
}

TEST(NodeMessage, TheLongestFitItsBound) {
  const auto& bounds = node_message_bounds();
  const io::Frame record = encode_message(AppendLog{TaskId(UINT32_MAX), std::string(kMaxRecordBytes, 'r')});
  EXPECT_LE(record.body.size(), bounds.at(record.type));
  const std::string piece(kMaxPieceBytes, 'p');
  const io::Frame sink = encode_message(AppendSink{TaskId(UINT32_MAX), std::string(100'000, 't'), piece, true});
  EXPECT_LE(sink.body.size(), bounds.at(sink.type));
  const io::Frame input = encode_message(storage_reply(UINT64_MAX, storage::Bytes{piece}));
  EXPECT_LE(input.body.size(), bounds.at(input.type));
  const io::Frame found = encode_message(LogRecords{TaskId(1), UINT64_MAX, {piece, std::string(kMaxRecordBytes, 'r')}});
  EXPECT_LE(found.body.size(), bounds.at(found.type));
}

// Whatever comes is a message or none; one that is understood means the same when it is written again.
TEST(NodeMessage, AnyBytesAreRefusedOrRead) {
  io::SimRandom random(1, "bytes of messages");
  const std::vector<NodeMessage> all = node_messages();
  int read = 0;
  for (int i = 0; i < 50'000; ++i) {
    io::Frame frame = encode_message(all[random.below(all.size())]);
    if (random.chance(0.1)) frame.type = static_cast<uint16_t>(random.between(16, 120));
    for (uint64_t changes = random.below(4); changes > 0 && !frame.body.empty(); --changes) {
      const size_t at = random.below(frame.body.size());
      if (random.coin()) frame.body[at] = static_cast<char>(random.next());
      if (random.chance(0.2)) frame.body.resize(at);
      if (random.chance(0.2)) frame.body.insert(at, std::string(random.below(9), static_cast<char>(random.next())));
    }
    const StatusOr<NodeMessage> message = decode_message(frame);
    if (!message.ok()) {
      EXPECT_TRUE(absl::IsDataLoss(message.status()));
      continue;
    }
    ++read;
    const io::Frame again = encode_message(*message);
    EXPECT_EQ(encode_message(decode_message(again).value()), again);
  }
  EXPECT_GT(read, 5'000);
}
}  // namespace
}  // namespace rs
