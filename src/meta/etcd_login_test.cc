#include "meta/etcd_login.h"

#include <gtest/gtest.h>

#include "base/time.h"
#include "io/sim/wire.h"
#include "meta/test_http.h"

namespace rs::io {
namespace {
class EtcdLoginTest : public testing::Test {
 protected:
  static constexpr char kExpired[] = R"({"error":"etcdserver: invalid auth token","code":16})";

  HttpCallId call(const char* to = "127.0.0.1:1") {
    return login_.call(parse_endpoint(to).value(), {.method = "POST", .target = "/v3/kv/range"}, HttpForm::kWhole);
  }
  // Answers the call with this number, counted from 1.
  std::vector<HttpHeard> say(uint64_t number, const std::string& body, int status = 200) {
    http_.heard.push_back({HttpCallId(number), Ok(), status, body, true});
    return login_.take();
  }
  // Each call so far: "login", or the token that it carried.
  std::string calls() const {
    std::string text;
    for (const FakeHttp::Called& each : http_.calls)
      text += (each.call.target.ends_with("authenticate") ? "login"
               : each.call.headers.empty()                ? "none"
                                                          : each.call.headers.back().second) +
              " ";
    return text;
  }

  SimWorld world_{1};
  FakeHttp http_;
  std::string password_ = "a\"b";
  EtcdLogin login_{"ann", [this] { return password_; }, &http_, &world_.clock};
};

TEST_F(EtcdLoginTest, CallsShareOneLoginAlsoWhenTheTokenExpires) {
  const HttpCallId first = call();
  call();
  EXPECT_EQ(http_.calls.at(0).call.body, R"({"name":"ann","password":"a\"b"})");
  EXPECT_TRUE(say(1, R"({"token":"t1"})").empty());
  EXPECT_TRUE(say(2, kExpired, 401).empty());
  EXPECT_TRUE(say(4, R"({"token":"t2"})").empty());
  EXPECT_TRUE(say(3, kExpired, 401).empty());
  EXPECT_EQ(calls(), "login t1 t1 login t2 t2 ");
  EXPECT_EQ(say(5, "{}").at(0).id, first);
  EXPECT_EQ(say(6, kExpired, 401).at(0).status, 401) << "a call is repeated only once";
}

TEST_F(EtcdLoginTest, AWrongPasswordIsRetriedAfterAPause) {
  call();
  const auto heard = say(1, R"({"error":"etcdserver: authentication failed, invalid user ID or password"})", 400);
  EXPECT_EQ(heard.at(0).trouble, absl::PermissionDeniedError("login as ann: wrong user or password"));
  call();
  EXPECT_EQ(login_.take().at(0).trouble, heard[0].trouble);
  EXPECT_EQ(calls(), "login ");
  world_.clock.spend(2 * kSecond);
  password_ = "new";
  call();
  EXPECT_EQ(http_.calls.at(1).call.body, R"({"name":"ann","password":"new"})");
}

TEST_F(EtcdLoginTest, AnEtcdWithoutAuthenticationNeedsNoTokenUntilItAsks) {
  call();
  say(1, R"({"error":"etcdserver: authentication is not enabled","code":9})", 412);
  say(2, R"({"error":"etcdserver: user name is empty","code":3})", 400);
  say(3, R"({"token":"t"})");
  EXPECT_EQ(calls(), "login none login t ");
}

TEST_F(EtcdLoginTest, ADeadMemberFailsOnlyItsOwnCalls) {
  const HttpCallId dead = call();
  call("127.0.0.1:2");
  login_.hang_up(call("127.0.0.1:2"));
  http_.heard.push_back({HttpCallId(1), absl::DeadlineExceededError("timed out")});
  const std::vector<HttpHeard> heard = login_.take();
  ASSERT_EQ(heard.size(), 1u);
  EXPECT_EQ(heard[0].id, dead);
  EXPECT_EQ(http_.calls.at(1).to, "127.0.0.1:2");
  say(2, R"({"token":"t"})");
  EXPECT_EQ(calls(), "login login t ");
}

TEST_F(EtcdLoginTest, ATokenThatIsNoHeaderValueIsRefused) {
  call();
  EXPECT_FALSE(say(1, R"({"token":"t\r\nHost: x"})").at(0).trouble.ok());
  EXPECT_EQ(calls(), "login ");
}
}  // namespace
}  // namespace rs::io
