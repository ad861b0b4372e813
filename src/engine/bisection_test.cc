#include "engine/bisection.h"

#include <gtest/gtest.h>

#include <random>

namespace rs {
namespace {
struct Sifted {
  std::string passed, poison;
  int runs = 0;
  bool broken = false;
};

// The program fails on any x, and on everything from run `breaks_at` on.
Sifted sift(const std::string& batch, int breaks_at = INT32_MAX, ProgramHistory history = {}) {
  Sifted result;
  for (Bisection search(batch, &history); !search.done() && !result.broken; ++result.runs) {
    const std::string_view input = search.input();
    if (input.find('x') == input.npos && result.runs < breaks_at) {
      if (!search.is_probe()) result.passed += input;
      search.succeeded();
      continue;
    }
    const Bisection::Finding finding = search.failed();
    if (finding == Bisection::Finding::kPoison) result.poison += input;
    result.broken = finding == Bisection::Finding::kBroken;
  }
  return result;
}

std::string lines_like(const std::string& line, int count) {
  std::string lines;
  for (int i = 0; i < count; ++i) lines += line;
  return lines;
}

TEST(Bisection, EachLinePassesOrIsPoisonInTheOrderOfTheBatch) {
  std::mt19937 dice(1);
  for (int round = 0; round < 500; ++round) {
    std::string batch, good, bad;
    for (auto lines = 1 + dice() % 40; lines > 0; --lines) {
      const bool is_bad = dice() % 5 == 0;
      const std::string line = std::string(dice() % 3 == 0 ? dice() % 200 : 0, 'a') + (is_bad ? "x\n" : "\n");
      batch += line;
      (is_bad ? bad : good) += line;
    }
    const Sifted result = sift(batch);
    ASSERT_EQ(result.passed, good);
    ASSERT_EQ(result.poison, bad);
  }
}

TEST(Bisection, OneLineAmong4096TakesTwoRunsForEachHalving) {
  EXPECT_EQ(sift(lines_like("a\n", 1000) + "x\n" + lines_like("a\n", 3095)).runs, 2 * 12 + kProgramTries);
}

TEST(Bisection, ALongRunOfBadLinesIsToldFromABrokenProgram) {
  const std::string bad = lines_like("x\n", 3 * kPoisonInARow);
  EXPECT_EQ(sift(bad + "a\n").poison, bad);
  EXPECT_EQ(sift("a\n" + bad).poison, bad);
  EXPECT_TRUE(sift(bad).broken);
  EXPECT_TRUE(sift("x\n", 1, {"a\n", kPoisonInARow - 1}).broken) << "the count spans batches";
  EXPECT_FALSE(sift("x\n", INT32_MAX, {"a\n", kPoisonInARow - 1}).broken);
  EXPECT_TRUE(sift("a\n", 0).broken);
  EXPECT_TRUE(sift(lines_like("a\n", 1000), 2).broken);
}
}  // namespace
}  // namespace rs
