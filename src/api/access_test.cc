// Who may do what, how a browser logs in, and what the audit log records.
#include <gtest/gtest.h>

#include <fstream>
#include <set>

#include "api/json.h"
#include "api/login_codes.h"
#include "api/problem.h"
#include "api/test_node.h"
#include "base/log.h"

namespace rs {
namespace {
class AccessTest : public testing::Test {
 protected:
  io::HttpAnswer call_as(const std::string& authorization, io::HttpCall call) {
    if (!authorization.empty()) call.headers.emplace_back("Authorization", authorization);
    if (!call.body.empty()) call.headers.emplace_back("Content-Type", "application/json");
    const auto answer = io::http_call(served.tcp, call, [](std::string_view) { return false; });
    EXPECT_TRUE(answer.ok()) << call.target << answer.status();
    return answer.value_or(io::HttpAnswer{});
  }

  ServedNode served;
};

TEST_F(AccessTest, TheSchemeIsAcceptedInAnyCaseButTheTokenIsNot) {
  for (const char* given : {"Bearer reader", "bearer reader", "BEARER reader", "bEaReR   reader"})
    EXPECT_EQ(call_as(given, {.target = "/api/v1/whoami"}).status, 200) << given;
  for (const char* given : {"Bearer READER", "bearer", "bearerreader", "Basic reader"})
    EXPECT_EQ(call_as(given, {.target = "/api/v1/whoami"}).status, 401) << given;
}

TEST_F(AccessTest, ATokenForOneStreamOpensNoOtherRoute) {
  std::set<std::string> open;
  for (const Route& route : api_routes()) {
    const io::HttpAnswer answer =
        call_as("Bearer shipper", {.method = std::string(route.method), .target = std::string(route.path)});
    const bool refused = answer.status == 403 && error_id(problem_status(answer)) == ErrorId::kStreamToken;
    if (!refused && route.access != Access::kAnybody) open.emplace(route.path);
  }
  EXPECT_EQ(open, (std::set<std::string>{"/api/v1/machines", "/api/v1/storage", "/api/v1/whoami"}));
  for (const std::string method : {"GET", "PUT", "PATCH", "DELETE", "POST"})
    EXPECT_EQ(call_as("Bearer shipper", {.method = method, .target = "/api/v1/streams/logs"}).status == 403,
              method != "POST");
}

TEST_F(AccessTest, AReadOnlyTokenMayPostOnlyToRoutesThatChangeNothing) {
  std::set<std::string> paths;
  for (const Route& route : api_routes())
    if (route.method != "GET" && route.access != Access::kUser) paths.emplace(route.path);
  EXPECT_EQ(paths, (std::set<std::string>{"/api/v1/drafts/check", "/api/v1/drafts/preview", "/api/v1/grep",
                                          "/api/v1/jobs/{job}/query", "/api/v1/login", "/api/v1/login-codes",
                                          "/api/v1/storage"}));
}

TEST_F(AccessTest, AuditLinesNameWhatWasAskedFor) {
  const io::ScratchFolder folder;
  ASSERT_TRUE(open_log({folder / "log"}, LogLevel::kInfo).ok());
  call_as("Bearer reader", {.method = "DELETE", .target = "/api/v1/files/a%2Fb%0Ac"});
  call_as("Bearer reader", {.method = "POST", .target = "/api/v1/jobs/j7/stop"});
  call_as("Bearer reader", {.method = "POST", .target = "/api/v1/uploads", .body = R"({"name":"new"})"});
  call_as("Bearer reader", {.method = "POST", .target = "/api/v1/tokens", .body = std::string(60'000, '[')});
  call_as("Bearer reader", {.target = "/api/v1/nodes"});
  ASSERT_TRUE(open_log({}, LogLevel::kWarn).ok());
  std::vector<std::string> lines;
  std::ifstream log(folder / "log");
  for (std::string line; std::getline(log, line);) lines.push_back(line.substr(line.find("method=")));
  EXPECT_EQ(lines, (std::vector<std::string>{
                       R"(method=DELETE path=/api/v1/files/a%2Fb%0Ac by="token reader" status=403 file="a/b\nc")",
                       R"(method=POST path=/api/v1/jobs/j7/stop by="token reader" status=403 job=j7)",
                       R"(method=POST path=/api/v1/uploads by="token reader" status=403 file=new)",
                       R"(method=POST path=/api/v1/tokens by="token reader" status=403)"}));
}

TEST(StreamToken, AllowsOnlyTheRequestsOfAWriterOfItsStream) {
  const Caller caller{.name = "token shipper", .append_to = "logs"};
  const auto allowed = [&](storage::Request request) { return limit_to_stream(caller, &request).ok(); };
  const storage::Target own{.name = "logs"};
  for (const storage::Target& target : {own, {.name = "logs2"}, {storage::Target::Kind::kFile, "logs"}}) {
    const bool is_own = target.name == own.name && target.kind == own.kind;
    for (const storage::Request& request : std::vector<storage::Request>{
             storage::Append{target}, storage::OpenWriter{target}, storage::CloseWriter{target}, storage::Stat{target},
             storage::ReportShipper{target}, storage::Create{.target = target, .may_exist = true}})
      EXPECT_EQ(allowed(request), is_own) << target.name << " " << request.index();
  }
  for (const storage::Request& request : std::vector<storage::Request>{
           storage::Read{own}, storage::ReadIndex{own}, storage::WatchStream{own}, storage::Remove{own},
           storage::SetRetention{own}, storage::Create{own}, storage::Stat{.target = own, .with_writers = true},
           storage::ListFiles{"logs"}, storage::WatchFiles{{"logs"}}})
    EXPECT_FALSE(allowed(request)) << request.index();
  storage::Request create = storage::Create{.target = own, .may_exist = true};
  EXPECT_TRUE(limit_to_stream(caller, &create).ok() && std::holds_alternative<storage::Stat>(create));
}

TEST(LoginCodes, WorkOnceAndExpire) {
  HandClock clock;
  LoginCodes codes("secret", clock);
  const std::string first = codes.issue("a"), second = codes.issue("b"), late = codes.issue("c");
  const std::string lasting = codes.issue("d", LoginCodes::Use::kLasting);
  EXPECT_EQ(codes.redeem(second), "b");
  EXPECT_EQ(codes.redeem(second), std::nullopt);
  EXPECT_EQ(codes.redeem(""), std::nullopt);
  clock.advance_ms(LoginCodes::kLifetimeNs / kMillisecond - 1);
  EXPECT_EQ(codes.redeem(first), "a");
  clock.advance_ms(1);
  EXPECT_EQ(codes.redeem(late), std::nullopt);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(codes.redeem(lasting), "d");
}

TEST(LoginCodes, ABusyTokenDisplacesOnlyItsOwnCodes) {
  HandClock clock;
  LoginCodes codes("secret", clock);
  const std::string other = codes.issue("a"), own = codes.issue("b");
  for (size_t i = 0; i < 2 * LoginCodes::kMostCodes; ++i) codes.issue("b");
  EXPECT_EQ(codes.redeem(own), std::nullopt);
  EXPECT_EQ(codes.redeem(other), "a");
}
}  // namespace
}  // namespace rs
