#include "base/redact.h"

#include <gtest/gtest.h>

#include <random>

namespace rs {
namespace {
TEST(Redact, ReplacesEachSecretButNotShortValues) {
  EXPECT_EQ(redact("a hunter2 b hunter2", {"hunter2"}), "a [redacted] b [redacted]");
  EXPECT_EQ(redact("line 1 is on", {"1", "on", ""}), "line 1 is on");
  EXPECT_EQ(redact("x abcdef y", {"abcd", "cdef"}), "x [redacted] y");
  EXPECT_EQ(redact("ends with hunt", {"hunter2"}), "ends with hunt");
}

TEST(Redact, HoldsOnlyWhatMayStartASecret) {
  Redactor redactor({"hunter2"});
  EXPECT_EQ(redactor.feed("a line\n"), "a line\n");
  EXPECT_EQ(redactor.feed("is hun"), "is ");
  EXPECT_EQ(redactor.feed("ter2!"), "[redacted]!");
}

TEST(Redact, TheResultDoesNotDependOnThePieces) {
  const std::vector<std::string> secrets = {"abab", "abba", "aabbaab"};
  for (uint32_t seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    std::string text, shown;
    for (int i = 0; i < 60; ++i) text += "aabbc"[random() % 5];
    Redactor redactor(secrets);
    for (size_t at = 0; at < text.size();) {
      const size_t size = 1 + random() % 6;
      shown += redactor.feed(text.substr(at, size));
      at += size;
    }
    shown += redactor.finish();
    EXPECT_EQ(shown, redact(text, secrets)) << seed;
    for (const std::string& secret : secrets) EXPECT_EQ(shown.find(secret), std::string::npos) << seed;
  }
}
}  // namespace
}  // namespace rs
