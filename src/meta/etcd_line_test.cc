#include "meta/etcd_line.h"

#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "meta/test_http.h"

namespace rs::io {
namespace {
using absl::StatusCode;

std::string kv(const std::string& key, const std::string& value, int revision) {
  return absl::StrCat(R"({"key":")", absl::Base64Escape("p/" + key), R"(","value":")", absl::Base64Escape(value),
                      R"(","mod_revision":")", revision, R"("})");
}

class EtcdLineTest : public testing::Test {
 protected:
  std::vector<MetaReply> say(HttpCallId id, const std::string& body, int status = 200, bool last = true) {
    http_.heard.push_back({id, Ok(), status, body, last});
    line_.step();
    return line_.take();
  }
  std::vector<MetaReply> fail(HttpCallId id) {
    http_.heard.push_back({id, absl::DeadlineExceededError("no answer in time"), 0, "", true});
    line_.step();
    return line_.take();
  }
  HttpCallId ask(uint64_t id, MetaQuestion question) {
    EXPECT_TRUE(line_.send({MetaAskId(id), std::move(question)}));
    return http_.calls.back().id;
  }
  void know() { say(ask(1, MetaRead{"s"}), R"({"header":{"revision":"1"}})"); }
  const MetaTransact write_{{{}, {{"x", "1", {}}}}, "s"};

  FakeHttp http_;
  EtcdLine line_{{.at = {parse_endpoint("127.0.0.1:1").value(), parse_endpoint("127.0.0.1:2").value()}, .prefix = "p/"},
                 &http_};
};

TEST_F(EtcdLineTest, WhatChangesSomethingIsSentToWhoAnswers) {
  EXPECT_FALSE(line_.send({MetaAskId(1), write_}));
  know();
  EXPECT_TRUE(line_.send({MetaAskId(2), write_}));
  EXPECT_TRUE(line_.health().ok());
  fail(http_.calls.back().id);
  EXPECT_FALSE(line_.send({MetaAskId(3), write_}));
  EXPECT_NE(line_.health().message().find("127.0.0.1:1"), std::string::npos) << line_.health();
}

TEST_F(EtcdLineTest, TheNextMemberIsAskedAndWatchesGoThere) {
  know();
  const HttpCallId watch = ask(2, MetaWatch{"x", Revision(7)}), early = ask(3, write_), late = ask(4, write_);
  EXPECT_EQ(http_.calls.back().to, "127.0.0.1:1");
  const std::vector<MetaReply> replies = fail(early);
  ASSERT_EQ(replies.size(), 2u);
  EXPECT_EQ(std::get<MetaUnseen>(replies[0]).id, MetaAskId(2));
  EXPECT_EQ(std::get<MetaAnswer>(replies[1]).status.code(), StatusCode::kUnavailable);
  EXPECT_EQ(http_.hung_up.count(watch), 1u);
  ask(5, MetaRead{"s"});
  EXPECT_EQ(http_.calls.back().to, "127.0.0.1:2");
  fail(late);
  ask(6, MetaRead{"s"});
  EXPECT_EQ(http_.calls.back().to, "127.0.0.1:2") << "that the old one is dead says nothing of the new one";
}

TEST_F(EtcdLineTest, AMemberWithoutALeaderIsLeft) {
  know();
  say(ask(2, MetaRead{"s"}), R"({"error":"etcdserver: no leader","message":"etcdserver: no leader","code":14})", 503);
  ask(3, MetaRead{"s"});
  EXPECT_EQ(http_.calls.back().to, "127.0.0.1:2");
}

TEST_F(EtcdLineTest, ARefusalThatProvesNothingLeavesTheOutcomeOpen) {
  know();
  auto replies = say(ask(2, write_), R"({"error":"etcdserver: mvcc: database space exceeded","code":8})", 429);
  EXPECT_EQ(std::get<MetaAnswer>(replies.at(0)).status.code(), StatusCode::kUnavailable);
  EXPECT_NE(line_.health().message().find("space exceeded"), std::string::npos);
  replies = say(ask(3, write_), R"({"error":"etcdserver: requested lease not found","code":5})", 404);
  EXPECT_EQ(std::get<MetaAnswer>(replies.at(0)).status.code(), StatusCode::kNotFound);
  EXPECT_TRUE(line_.health().ok());
  replies = say(ask(4, MetaRead{"s"}), "404 page not found\n", 404);
  EXPECT_EQ(std::get<MetaAnswer>(replies.at(0)).status.code(), StatusCode::kUnavailable);
  EXPECT_NE(line_.health().message().find("3.4"), std::string::npos) << "an older etcd, or none";
}

TEST_F(EtcdLineTest, AMissingLoginIsNotTheOutcomeOfATransaction) {
  know();
  const auto replies = say(ask(2, write_), R"({"error":"etcdserver: user name is empty","code":3})", 400);
  EXPECT_EQ(std::get<MetaAnswer>(replies.at(0)).status.code(), StatusCode::kUnavailable);
  EXPECT_NE(line_.health().message().find("meta.etcd-user"), std::string::npos);
}

TEST_F(EtcdLineTest, ASnapshotComesInPagesOfOneRevision) {
  const HttpCallId first = ask(1, MetaWatch{"x", {}});
  auto replies = say(first, absl::StrCat(R"({"header":{"revision":"9"},"more":true,"kvs":[)", kv("x1", "a", 3), "]}"));
  EXPECT_EQ(std::get<MetaSeen>(replies.at(0)).set, (std::vector<MetaEntry>{{"x1", "a", Revision(3)}}));
  EXPECT_FALSE(std::get<MetaSeen>(replies.at(0)).last);
  EXPECT_NE(http_.calls.back().call.body.find(R"("revision":"9")"), std::string::npos);
  EXPECT_NE(http_.calls.back().call.body.find(absl::Base64Escape(std::string("p/x1\0", 5))), std::string::npos);
  replies = say(http_.calls.back().id, absl::StrCat(R"({"header":{"revision":"12"},"kvs":[)", kv("x2", "", 4), "]}"));
  EXPECT_TRUE(std::get<MetaSeen>(replies.at(0)).last);
  EXPECT_EQ(std::get<MetaSeen>(replies.at(0)).at, Revision(9));
  EXPECT_NE(http_.calls.back().call.body.find(R"("start_revision":"10")"), std::string::npos);
}

TEST_F(EtcdLineTest, HalfASnapshotIsNone) {
  say(ask(1, MetaWatch{"x", {}}),
      absl::StrCat(R"({"header":{"revision":"9"},"more":true,"kvs":[)", kv("x1", "a", 3), "]}"));
  const auto replies =
      say(http_.calls.back().id, R"({"error":"mvcc: required revision has been compacted","code":11})", 400);
  EXPECT_EQ(std::get<MetaUnseen>(replies.at(0)).id, MetaAskId(1));
}

TEST_F(EtcdLineTest, ChangesAreWholeHoweverTheyAreCut) {
  const HttpCallId watch = ask(1, MetaWatch{"x", Revision(7)});
  const std::string said =
      absl::StrCat(R"({"result":{"created":true}})", "\n", R"({"result":{"fragment":true,"events":[{"kv":)",
                   kv("x1", "a", 8), R"(},{"kv":)", kv("x1", "b", 9), "}]}}\n",
                   R"({"result":{"events":[{"type":"DELETE","kv":)", kv("x2", "", 9), "}]}}\n");
  std::vector<MetaSeen> seen;
  for (const char byte : said)
    for (MetaReply& reply : say(watch, std::string(1, byte), 200, false)) seen.push_back(std::get<MetaSeen>(reply));
  ASSERT_EQ(seen.size(), 2u);
  EXPECT_EQ(seen[0].at, Revision(8));
  EXPECT_EQ(seen[1].set, (std::vector<MetaEntry>{{"x1", "b", Revision(9)}}));
  EXPECT_EQ(seen[1].gone, std::vector<std::string>{"x2"});
}

TEST_F(EtcdLineTest, ACompactionGivesASnapshot) {
  const HttpCallId watch = ask(1, MetaWatch{"x", Revision(7)});
  EXPECT_TRUE(say(watch, "{\"result\":{\"canceled\":true,\"compact_revision\":\"20\"}}\n", 200, false).empty());
  const auto replies = say(http_.calls.back().id, R"({"header":{"revision":"30"}})");
  EXPECT_TRUE(std::get<MetaSeen>(replies.at(0)).snapshot);
  EXPECT_EQ(std::get<MetaSeen>(replies.at(0)).at, Revision(30));
}
}  // namespace
}  // namespace rs::io
