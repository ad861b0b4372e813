#include "node/machines/credentials.h"

#include <gtest/gtest.h>

#include "io/sim/random.h"
#include "node/machines/peer_message.h"

namespace rs {
namespace {
Credentials random_credentials(io::SimRandom* random) {
  Credentials made{{0, {io::new_secret(random)}}};
  for (uint64_t steps = random->below(7); steps > 0; --steps) made.ring = made.ring.next(random);
  for (char c = 'a'; c <= 'f'; ++c)
    if (random->below(2)) made.tokens.push_back({std::string(64, c), {{c}, c < 'c', c, random->below(2) == 0}});
  for (const char c : {'7', '6'})
    if (random->below(2))
      made.merge({.tokens = {{std::string(64, c), {{c}, false, c, random->below(2) == 0, "logs"}}}});
  if (random->below(2)) made.merge({.tokens = {{"0" + std::string(63, '3'), {"x", false, 1, false, "logs", 99}}}});
  return made;
}

Credentials merged(Credentials a, const Credentials& b) {
  a.merge(b);
  return a;
}

TEST(Credentials, MergeInAnyOrderAndKeepRevocations) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    io::SimRandom random(seed, "credentials");
    const Credentials a = random_credentials(&random), b = random_credentials(&random), c = random_credentials(&random);
    const Credentials all = merged(merged(a, b), c);
    EXPECT_EQ(all, merged(merged(c, a), merged(b, a)));
    for (const StoredToken& token : b.tokens) EXPECT_TRUE(!token.info.revoked || std::ranges::count(all.tokens, token));
  }
}

TEST(Credentials, ATokenForOneStreamIsStoredSoThatOlderReleasesCannotAcceptIt) {
  const std::string verifier = std::string(32, '0') + std::string(32, 'a');
  const std::string bytes = encode_tokens({{verifier, {.name = "web", .append_to = "logs"}}});
  EXPECT_EQ(bytes.find(verifier), std::string::npos);
  EXPECT_EQ(bytes, encode_tokens({{std::string(32, 'f') + std::string(32, '5'), {"web append:logs", true}}}));
}

TEST(Credentials, AreReadAsWrittenAndDamageIsRefused) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    io::SimRandom random(seed, "credentials");
    const Credentials made = random_credentials(&random);
    const std::string bytes = encode_peer_message({.ring = made.ring.text(), .tokens = encode_tokens(made.tokens)});
    EXPECT_FALSE(decode_peer_message(bytes.substr(0, random.below(bytes.size()))));
    PeerMessage message = decode_peer_message(bytes + "a later field").value();
    EXPECT_EQ(io::parse_key_ring(message.ring), made.ring);
    EXPECT_EQ(decode_tokens(message.tokens), made.tokens);
    message.tokens[random.below(message.tokens.size())] ^= 1;
    EXPECT_FALSE(decode_tokens(message.tokens));
    EXPECT_FALSE(io::parse_key_ring(message.ring.erase(random.below(message.ring.size()), 1)));
  }
}
}  // namespace
}  // namespace rs
