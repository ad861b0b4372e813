#include "connectors/http/http_sink.h"

#include <gtest/gtest.h>

#include <set>

#include "base/broken.h"
#include "connectors/external/test_external.h"
#include "connectors/http/exchange.h"
#include "engine/log/task_log.h"
#include "io/real/real.h"
#include "io/sim/random.h"

namespace rs::http {
namespace {
using KeyedBodies = std::set<std::pair<std::string, std::string>>;

class RecordingReceiver final : public S3Library {
 public:
  std::unique_ptr<s3::Http> open(const s3::HttpOptions&) override { return std::make_unique<Client>(&requests); }
  bool pause(int64_t) override { return true; }
  int64_t wall_ns() override { return 0; }
  KeyedBodies requests;

 private:
  struct Client final : s3::Http {
    explicit Client(KeyedBodies* into) : seen(*into) {}
    StatusOr<s3::HttpResponse> send(const s3::HttpRequest& request) override {
      seen.emplace(request.headers.at("idempotency-key"), request.body);
      return s3::HttpResponse{.status = 200};
    }
    bool reached_server() const override { return true; }
    KeyedBodies& seen;
  };
};

KeyedBodies requests_of(uint64_t incarnation, const std::vector<std::string>& pieces) {
  RecordingReceiver receiver;
  TestCallThreads threads;
  const std::unique_ptr<io::Clock> clock = io::real_clock();
  const std::unique_ptr<Sink> sink =
      open_http_sink({.end = {.url = {.scheme = "https", .host = "example.org"}, .settings = {{"batch", "2"}}},
                      .access = {&threads, std::make_shared<FixedConnections>(), {.s3 = &receiver}},
                      .writer = "writer",
                      .incarnation = incarnation,
                      .clock = clock.get(),
                      .woken = [] {}});
  for (const std::string& piece : pieces) sink->write({std::make_shared<const std::string>(piece)});
  TokenRecord token;
  token.inbox.last = Epoch(7);
  sink->append(encode_token(token), {});
  for (sink->step(); threads.answer();) sink->step();
  EXPECT_EQ(sink->committed(), 1U);
  return receiver.requests;
}

TEST(HttpSink, AReplayInAnotherOrderHasTheSameKeys) {
  const KeyedBodies first = requests_of(1, {"1\n2\n3\n", "3\n"});
  EXPECT_EQ(first.size(), 3U) << "equal bodies have different keys";
  EXPECT_EQ(first, requests_of(2, {"3\n", "1\n2\n3\n"}));
  const ScopedVariant variant(Variant::kReplayChangesKeys);
  EXPECT_NE(requests_of(1, {"1\n"}), requests_of(2, {"1\n"}));
}

TEST(HttpExchange, NoLocationLeadsToAnotherServer) {
  const std::vector<std::string> parts = {"http:", "https:", "/", "//", "a.org", "b.org", "@",   ":443",
                                          ":80",   "?",      "#", "\\", ".",     " ",     "\r\n"};
  size_t followed = 0;
  for (uint64_t seed = 0; seed < 5000; ++seed) {
    io::SimRandom random(seed, "location");
    std::string location;
    for (uint64_t count = random.below(7); count > 0; --count) location += parts[random.below(parts.size())];
    s3::HttpRequest request = request_to("POST", "https://a.org/x/y").value_or(s3::HttpRequest());
    followed += follow_redirect(location, &request);
    ASSERT_EQ(server_of(request), "https://a.org") << location;
    ASSERT_TRUE(request.path.starts_with('/')) << location;
    ASSERT_EQ((request.path + request.query).find_first_of(" \r\n#"), std::string::npos) << location;
  }
  EXPECT_GT(followed, 1000U);
}

TEST(HttpExchange, RetryAfterIsSecondsOrADate) {
  EXPECT_EQ(retry_after_ns("120", 0), 120 * kSecond);
  EXPECT_EQ(retry_after_ns("Thu, 01 Jan 1970 00:01:00 GMT", 10 * kSecond), 50 * kSecond);
  EXPECT_EQ(retry_after_ns("99999999999", 0), 3600 * kSecond);
  for (const char* wrong : {"", "-1", "soon"}) EXPECT_EQ(retry_after_ns(wrong, 0), 0) << wrong;
}
}  // namespace
}  // namespace rs::http
