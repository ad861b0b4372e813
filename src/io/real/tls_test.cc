#include "io/real/tls.h"

#include <gtest/gtest.h>

#include "io/sim/random.h"

namespace rs::io {
namespace {
struct TlsPair {
  explicit TlsPair(std::vector<std::string> of_client = {"a"})
      : client(Tls::Role::kClient, [of_client] { return of_client; }) {}
  Status to_server() { return server.decrypt_all(std::exchange(client.output(), {}), &received); }
  Status to_client() { return client.decrypt_all(std::exchange(server.output(), {}), &received); }
  bool shake() { return to_server().ok() && to_client().ok() && to_server().ok() && server.established(); }
  void say(std::string_view text) { client.encrypt({&text, 1}); }

  std::vector<std::string> accepted = {"b", "a"};
  Tls client, server{Tls::Role::kServer, [this] { return accepted; }};
  std::string received;
};

TEST(Tls, BytesArriveHoweverTheyAreCut) {
  for (uint64_t seed = 0; seed < 10; ++seed) {
    SimRandom random(seed, "tls");
    TlsPair pair;
    ASSERT_TRUE(pair.shake());
    std::vector<std::string> pieces;
    std::string sent;
    for (char c = 'a'; c <= 'z'; ++c) sent += pieces.emplace_back(random.below(c % 2 ? 40 : 40'000), c);
    pair.client.encrypt(std::vector<std::string_view>(pieces.begin(), pieces.end()));
    EXPECT_EQ(pair.client.output().find("bbbbbbbb"), std::string::npos);
    for (std::string_view wire = pair.client.output(); !wire.empty();) {
      const std::string_view part = wire.substr(0, random.below(seed % 2 ? 100 : 50'000));
      wire.remove_prefix(part.size());
      ASSERT_TRUE(pair.server.decrypt_all(part, &pair.received).ok());
    }
    EXPECT_TRUE(pair.received == sent) << seed;
  }
}

TEST(Tls, BothEndsNameAWrongKey) {
  TlsPair pair({"c", "a"});
  EXPECT_TRUE(absl::IsUnauthenticated(pair.to_server()));
  EXPECT_TRUE(absl::IsUnauthenticated(pair.to_client()));
  EXPECT_FALSE(TlsPair(std::vector<std::string>{}).shake());
}

TEST(Tls, ChangedAndRepeatedBytesAreRefused) {
  for (uint64_t seed = 0; seed < 40; ++seed) {
    SimRandom random(seed, "tls");
    TlsPair pair, later;
    std::string recording = pair.client.output();
    ASSERT_TRUE(pair.to_server().ok() && pair.to_client().ok());
    pair.say("an order");
    std::string& wire = pair.client.output();
    recording += wire;
    wire[wire.size() - 1 - random.below(80)] ^= 1;
    pair.to_server().IgnoreError();  // After a greater length it waits for more.
    EXPECT_FALSE(later.server.decrypt_all(recording, &later.received).ok());
    EXPECT_EQ(pair.received + later.received, "") << seed;
  }
  std::string text;
  EXPECT_TRUE(absl::IsDataLoss(TlsPair().server.decrypt_all("GET / HTTP/1.1\r\n\r\n", &text)));
}

TEST(Tls, ALongConnectionRenewsItsTrafficKey) {
  constexpr size_t kRecords = Tls::kRecordsPerKey + 2, kBytesOfOne = 23;
  TlsPair pair;
  ASSERT_TRUE(pair.shake());
  for (size_t i = 0; i < kRecords; ++i) pair.say("x");
  EXPECT_GT(pair.client.output().size(), kRecords * kBytesOfOne);
  EXPECT_TRUE(pair.to_server().ok());
  EXPECT_EQ(pair.received.size(), kRecords);
}

TEST(Tls, KnowsWhenItsKeyWasRetired) {
  TlsPair pair;
  ASSERT_TRUE(pair.shake());
  EXPECT_FALSE(pair.server.key_was_retired());
  pair.accepted = {};  // The key file is unreadable for a moment.
  EXPECT_FALSE(pair.server.key_was_retired());
  pair.accepted = {"b"};
  EXPECT_TRUE(pair.server.key_was_retired());
}
}  // namespace
}  // namespace rs::io
