#include "hydfs/rpc.h"

#include <gtest/gtest.h>

#include "base/hash.h"
#include "hydfs/name.h"

namespace rs::hydfs {
namespace {
Ask append(const std::string& bytes) {
  SubmitAsk submit;
  submit.head.kind = EntryKind::kAppend;
  submit.head.file = random_uuid(1, 1);
  submit.head.writer = random_uuid(2, 2);
  submit.head.epoch = WriterEpoch(3);
  submit.head.sequence = Sequence(4);
  submit.head.length = static_cast<uint32_t>(bytes.size());
  submit.head.digest = hash64(bytes);
  submit.payload = std::make_shared<const std::string>(bytes);
  return {5, GroupId(255), submit};
}
std::vector<Ask> questions() {
  const LookAsk one{"a/b", true, "", LogIndex(9), false}, all{"", false, "a/b", std::nullopt, true};
  const BytesAsk bytes{random_uuid(1, 1), 1 << 20, kMaxPayloadBytes, LogIndex(9), false};
  return {append("bytes"),
          append(""),
          {6, GroupId(0), one},
          {7, GroupId(1), all},
          {8, GroupId(2), bytes},
          {9, GroupId(3), ServiceAsk{ServiceAsk::Needs::kConfirmedPrimary, std::string("request")}}};
}
Reply answer() {
  Reply reply{.id = 5, .kind = Reply::Kind::kFiles, .verdict = Verdict::Kind::kGap};
  reply.index = LogIndex(9);
  reply.offset = 10, reply.size = 11;
  reply.last = Sequence(12);
  reply.more = true;
  reply.files = {{random_uuid(1, 1), "a/b", 13, 14}, {random_uuid(2, 2), "ä", 0, 0}};
  reply.text = "waits";
  return reply;
}

TEST(Rpc, AQuestionArrivesAsItWasAsked) {
  for (const Ask& ask : questions()) {
    const io::Frame frame = encode(ask);
    const StatusOr<Ask> got = decode_ask(frame);
    ASSERT_TRUE(got.ok()) << ask.id;
    EXPECT_EQ(got->id, ask.id);
    EXPECT_EQ(got->group, ask.group);
    EXPECT_EQ(encode(*got).body, frame.body);
  }
  EXPECT_EQ(*std::get<SubmitAsk>(decode_ask(encode(append("bytes")))->body).payload, "bytes");
}

TEST(Rpc, AnAnswerArrivesAsItWasGiven) {
  const StatusOr<Reply> got = decode_reply(encode(answer()));
  ASSERT_TRUE(got.ok());
  EXPECT_EQ(got->files, answer().files);
  EXPECT_EQ(got->last, answer().last);
  EXPECT_EQ(encode(*got).body, encode(answer()).body);
}

TEST(Rpc, WhatIsCutIsRefused) {
  for (const Ask& ask : questions()) {
    const io::Frame whole = encode(ask);
    for (size_t size = 0; size < whole.body.size(); ++size)
      EXPECT_FALSE(decode_ask({kAskFrame, whole.body.substr(0, size)}).ok()) << ask.id << " " << size;
  }
  const io::Frame whole = encode(answer());
  for (size_t size = 0; size < whole.body.size(); ++size)
    EXPECT_FALSE(decode_reply({kReplyFrame, whole.body.substr(0, size)}).ok()) << size;
}

TEST(Rpc, BytesThatChangedOnTheWayAreRefused) {
  io::Frame frame = encode(append("bytes"));
  frame.body.back() ^= 1;
  EXPECT_TRUE(absl::IsDataLoss(decode_ask(frame).status()));
}

TEST(Rpc, WhatIsBeyondABoundIsRefused) {
  EXPECT_FALSE(decode_ask(encode({1, GroupId(kGroups), LookAsk{"a", true}})).ok());
  EXPECT_FALSE(decode_ask(encode({1, GroupId(), LookAsk{std::string(kMaxNameBytes + 1, 'a'), true}})).ok());
  EXPECT_FALSE(decode_ask(encode({1, GroupId(), BytesAsk{random_uuid(1, 1), 0, kMaxPayloadBytes + 1}})).ok());
  Ask create = append("");
  std::get<SubmitAsk>(create.body).head.kind = EntryKind::kCreate;
  std::get<SubmitAsk>(create.body).head.name = "../a";
  EXPECT_FALSE(decode_ask(encode(create)).ok());
}
}  // namespace
}  // namespace rs::hydfs
