#include "rows/value/address.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>

#include <random>
#include <string>

namespace rs::rows {
namespace {
TEST(IpAddress, AgreesWithTheCLibraryOnRandomTexts) {
  constexpr const char* kPieces[] = {"0:", "1:", "ffff:", "aB:", "2001:", "db8:", ":", "::", "7", "1.2.3.4", "g", "."};
  std::mt19937_64 random(47);
  int valid = 0;
  for (int i = 0; i < 300'000; ++i) {
    std::string text;
    for (size_t left = 1 + random() % 10; left > 0; --left) text += kPieces[random() % std::size(kPieces)];
    if (text.find(':') == text.npos) continue;
    uint8_t bytes[16];
    const std::optional<IpAddress> address = parse_ip_address(text);
    ASSERT_EQ(address.has_value(), inet_pton(AF_INET6, text.c_str(), bytes) == 1) << text;
    if (!address || !address->is_v6) continue;
    ++valid;
    for (int at = 0; at < 16; ++at) ASSERT_EQ(static_cast<uint8_t>(address->bits >> (120 - 8 * at)), bytes[at]) << text;
    ASSERT_TRUE(parse_logged_address(text) == address && parse_logged_address("[" + text + "]:80") == address) << text;
    const size_t prefix = random() % 129, flipped = random() % 128;
    const IpAddress other{true, address->bits ^ static_cast<unsigned __int128>(1) << (127 - flipped)};
    ASSERT_EQ(parse_ip_range(text + "/" + std::to_string(prefix)).value().contains(other), flipped >= prefix) << text;
  }
  EXPECT_GT(valid, 1000);
}

TEST(IpAddress, ARangeOfIpv4FixesExactlyItsPrefix) {
  for (int prefix = 0; prefix <= 32; ++prefix) {
    const IpRange range = parse_ip_range("10.1.2.3/" + std::to_string(prefix)).value();
    for (int bit = 0; bit < 32; ++bit)
      EXPECT_EQ(range.contains({false, 0x0a010203U ^ 1U << (31 - bit)}), bit >= prefix);
  }
  for (const char* text : {"", "/8", "10.0.0.0", "10.0.0.0/33", "10.0.0/8", "256.0.0.0/8", "::/129", "::/8x"})
    EXPECT_FALSE(parse_ip_range(text).has_value()) << text;
}
}  // namespace
}  // namespace rs::rows
