#include "io/cipher.h"

#include <gtest/gtest.h>

#include "absl/strings/escaping.h"

namespace rs::io {
namespace {
// RFC 5297, appendix A.1.
TEST(Cipher, IsTheSivOfTheStandardAndDetectsEveryChange) {
  const std::string key = absl::HexStringToBytes("fffefdfcfbfaf9f8f7f6f5f4f3f2f1f0f0f1f2f3f4f5f6f7f8f9fafbfcfdfeff");
  const std::string context = absl::HexStringToBytes("101112131415161718191a1b1c1d1e1f2021222324252627");
  const std::string text = absl::HexStringToBytes("112233445566778899aabbccddee");
  const std::string encrypted = encrypt(key, context, text);
  EXPECT_EQ(absl::BytesToHexString(encrypted), "85632d07c6e8f37f950acd320a2ecc9340c02b9690c4dc04daef7f6afe5c");
  EXPECT_EQ(decrypt(key, context, encrypted), text);
  EXPECT_FALSE(decrypt(key, "another", encrypted));
  for (size_t i = 0; i < encrypted.size(); ++i) {
    std::string changed = encrypted;
    changed[i] ^= 1;
    EXPECT_FALSE(decrypt(key, context, changed)) << i;
    EXPECT_FALSE(decrypt(key, context, encrypted.substr(0, i))) << i;
  }
}
}  // namespace
}  // namespace rs::io
