#include "worker/channel_message.h"

#include <gtest/gtest.h>

#include "io/sim/random.h"

namespace rs {
namespace {
std::vector<Body> channel_bodies() {
  const Chunk chunk = make_chunk(Epoch(7), {TaskId(1), 12, 3}, PayloadKind::kKeyed, std::string("\1k\2l\n", 5), 1);
  Chunk carried = chunk;
  carried.partition = {UINT64_MAX, "a.log"};
  return {Hello{Incarnation(5), Epoch(6), Epoch(7)},
          Ack{Epoch(6)},
          Compared{Epoch(6)},
          Credit{70'000},
          Welcome{Incarnation(4), Epoch(9)},
          Data{2, chunk},
          End{Epoch(7), 3, true, true, UINT64_MAX, -1},
          End{Epoch(7), 3, true, true, UINT64_MAX, -1, kEndOfTime},
          Data{2, carried},
          End{.epoch = Epoch(7), .status = {.partitions = {{1}, {2, PartitionState::kCaughtUp, 30, -4, true}}}},
          PacerIntake{true, {1}, {HighestTimes{2, 3}, std::nullopt}},
          Closed{},
          PacerHello{Incarnation(5), Epoch(6)},
          PacerDeal{Epoch(7), {12, 1, 1u << 20, 2u << 20}},
          PacerClose{Epoch(7), 1'767'225'600'000'000'000, 4, false},
          PacerClose{Epoch(7), 1'767'225'600'000'000'000, 4, false, 0x82},
          PacerDone{12},
          PacerDone{12, ReadProgress{1u << 29, -5, kNoWatermark}},
          PacerRecorded{Epoch(7)},
          SourceReport{Epoch(UINT64_MAX), true, false, true, false, std::vector<InputTime>(8)},
          PacerIntake{true, std::vector<int64_t>(8, kNoWatermark)}};
}

TEST(ChannelMessage, EachComesBackAsItWasWritten) {
  for (const Body& body : channel_bodies()) {
    const io::Frame frame = encode_body(body);
    const StatusOr<Body> back = decode_body(frame);
    ASSERT_TRUE(back.ok()) << body.index();
    EXPECT_EQ(back->index(), body.index());
    EXPECT_EQ(encode_body(*back), frame) << body.index();
    EXPECT_LE(frame.body.size(), channel_frame_bounds().at(frame.type));
    EXPECT_NE(speaker_of(body), Speaker::kControl);
  }
  const Data data = std::get<Data>(decode_body(encode_body(channel_bodies()[5])).value());
  EXPECT_EQ(*data.chunk.payload, std::string("\1k\2l\n", 5));
  EXPECT_EQ(data.chunk.origin, (Origin{TaskId(1), 12, 3}));
}

TEST(ChannelMessage, ItsNumberOnTheWireStays) {
  EXPECT_EQ(encode_opening({}).type, 96);
  EXPECT_EQ(encode_body(Hello{Incarnation(1), Epoch(0), Epoch(1)}).type, 97);
  EXPECT_EQ(encode_body(PacerRecorded{}).type, 110);
  EXPECT_EQ(encode_body(PacerIntake{}).type, 115);
  EXPECT_FALSE(channel_frame_bounds().contains(105)) << "Broken is said by nobody but the transport";
}

TEST(ChannelMessage, AnOpeningSaysWhoseDialItIs) {
  const ChannelOpening opening{"j1", 2, TaskId(3), TaskId(4), Incarnation(5), Incarnation(6), kPacerLink, 5u << 24 | 1};
  const StatusOr<ChannelOpening> back = decode_opening(encode_opening(opening));
  ASSERT_TRUE(back.ok());
  EXPECT_EQ(back->job, "j1");
  EXPECT_EQ(back->layout, 2u);
  EXPECT_EQ(back->from, TaskId(3));
  EXPECT_EQ(back->to, TaskId(4));
  EXPECT_EQ(back->incarnation, Incarnation(5));
  EXPECT_EQ(back->wanted, Incarnation(6));
  EXPECT_EQ(back->channel, kPacerLink);
  EXPECT_EQ(back->dial, opening.dial);
}

TEST(ChannelMessage, AChunkThatItsDigestDeniesIsRefused) {
  io::Frame frame = encode_body(channel_bodies()[5]);
  frame.body[1] = 'K';
  EXPECT_TRUE(absl::IsDataLoss(decode_body(frame).status()));
}

TEST(ChannelMessage, ALineOfTheLongestKindFits) {
  const std::string line(kLargestLineLimitBytes + kKeyRoom, 'l');
  const Chunk chunk = make_chunk(Epoch(1), {}, PayloadKind::kKeyed, std::string(kChunkBytes, 'c') + line + line, 1);
  const io::Frame frame = encode_body(Data{0, chunk});
  EXPECT_LE(frame.body.size(), channel_frame_bounds().at(frame.type));
}

TEST(ChannelMessage, AnyBytesAreRefusedOrRead) {
  io::SimRandom random(2, "bytes of messages");
  const std::vector<Body> all = channel_bodies();
  int read = 0;
  for (int i = 0; i < 50'000; ++i) {
    io::Frame frame = encode_body(all[random.below(all.size())]);
    if (random.chance(0.1)) frame.type = static_cast<uint16_t>(random.between(90, 120));
    for (uint64_t changes = random.below(4); changes > 0 && !frame.body.empty(); --changes) {
      const size_t at = random.below(frame.body.size());
      if (random.coin()) frame.body[at] = static_cast<char>(random.next());
      if (random.chance(0.2)) frame.body.resize(at);
      if (random.chance(0.2)) frame.body.insert(at, std::string(random.below(9), static_cast<char>(random.next())));
    }
    decode_opening(frame).IgnoreError();
    const StatusOr<Body> body = decode_body(frame);
    if (!body.ok()) {
      EXPECT_TRUE(absl::IsDataLoss(body.status()));
      continue;
    }
    ++read;
    const io::Frame again = encode_body(*body);
    EXPECT_EQ(encode_body(decode_body(again).value()), again);
  }
  EXPECT_GT(read, 5'000);
}
}  // namespace
}  // namespace rs
