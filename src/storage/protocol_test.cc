#include "storage/protocol.h"

#include <gtest/gtest.h>

#include <random>

#include "base/error.h"

namespace rs::storage {
namespace {
std::vector<std::string> sample_requests() {
  const Target target{.name = "web", .id = {1, 2}};
  const WriterId writer{{3, 4}, 5};
  std::vector<std::string> all;
  for (const Request& request : std::vector<Request>{
           Create{target, {6, 7}, true}, Stat{target, -8, true}, SetRetention{target, {9, 0}}, Remove{target},
           Read{target, 10, 11}, WatchStream{target, 12}, WatchFiles{{"a", "b/"}, {13, 14}, "cursor"},
           OpenWriter{target, writer, "label", true}, CloseWriter{target, writer}, ReadIndex{target, 20},
           ReportShipper{target, "label", true, true},
           Append{target, writer, 15, {16, 17}, 18, false, "a\n", "token", {{"log", 2}}, 19, "label", "key"}})
    all.push_back(encode(request));
  return all;
}

std::vector<std::string> sample_replies() {
  std::vector<std::string> all;
  for (const Reply& reply :
       std::vector<Reply>{Info{{1, 2}, {3, 4, 5}, {6, 7}, 8, 9, 10, 11, 12, {{"w", 13, 14}}}, Bytes{"a\n"},
                          Range{1, 2, 3}, FileChanges{{{{1, 2}, "a", 3}}, "cursor"}, WriterState{1, "token"},
                          IndexPage{{1, 2, 3}, {"w", "log"}, {{4, 5, 0, 1}}, {{"w", ShipperInfo::State::kEnded, 6}}},
                          Appended{Appended::Outcome::kRestart, 1, 2, 3}})
    all.push_back(encode(reply));
  return all;
}

TEST(StorageProtocol, MessagesArriveAsSentAndNotWhenCut) {
  for (const std::string& bytes : sample_requests()) {
    EXPECT_EQ(encode(decode_request(bytes).value()), bytes);
    for (size_t size = 0; size < bytes.size(); ++size) EXPECT_FALSE(decode_request(bytes.substr(0, size)).ok());
  }
  for (const std::string& bytes : sample_replies()) {
    EXPECT_EQ(encode(decode_reply(bytes)), bytes);
    for (size_t size = 0; size < bytes.size(); ++size)
      EXPECT_EQ(error_id(decode_reply(bytes.substr(0, size)).status()), ErrorId::kApiAnswer);
  }
}

TEST(StorageProtocol, AnErrorKeepsItsCodeAndDetails) {
  const Status busy = make_error(ErrorId::kStreamBusy, "busy", {{"name", "web"}});
  const Status got = decode_reply(encode(busy)).status();
  EXPECT_EQ(got, busy);
  EXPECT_TRUE(is_transient(got));
  EXPECT_FALSE(is_transient(make_error(ErrorId::kFsFenced, "fenced")));
}

TEST(StorageProtocol, WhatIsDecodedFromDamagedBytesCanBeSentOn) {
  std::mt19937_64 random(1);
  const std::vector<std::string> samples = sample_requests();
  int accepted = 0;
  for (int round = 0; round < 5'000; ++round) {
    std::string bytes = samples[random() % samples.size()];
    for (uint64_t flips = 1 + random() % 3; flips > 0; --flips)
      bytes[random() % bytes.size()] = static_cast<char>(random());
    const StatusOr<Request> request = decode_request(bytes);
    if (!request.ok()) continue;
    ++accepted;
    const std::string again = encode(*request);
    ASSERT_EQ(encode(decode_request(again).value()), again) << round;
  }
  EXPECT_GT(accepted, 500);
}
}  // namespace
}  // namespace rs::storage
