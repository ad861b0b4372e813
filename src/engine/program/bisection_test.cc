#include "engine/program/bisection.h"

#include <gtest/gtest.h>

#include <random>

#include "base/check.h"
#include "base/variants.h"

namespace rs {
namespace {
using Finding = Bisection::Finding;

struct Sifted {
  std::string passed, poison;
  int runs = 0;
  int outages = 0, unproven = 0;  // How often kBroken and kUnproven were found.
};
struct Away {  // During these runs the program fails on every line. It always accepts empty input.
  int from = 0, upto = 0;
};

// The program fails on any x. The caller waits out up to 20 outages, and blames unproven lines once it is back.
Sifted sift(const std::string& batch, Away away = {}, ProgramHistory history = {}, const std::string& later = "") {
  Sifted result;
  Bisection search(batch, &history, [&later] { return later; });
  for (; !search.done() && result.outages < 20; ++result.runs) {
    RS_CHECK(result.runs < 100'000, "the search ends");
    const std::string input(search.input());
    const bool is_away = result.runs >= away.from && result.runs < away.upto;
    if (input.empty() || (input.find('x') == std::string::npos && !is_away)) {
      if (!search.is_probe()) result.passed += input;
      search.succeeded();
      continue;
    }
    const Finding finding = search.failed();
    if (finding == Finding::kPoison) result.poison += input;
    result.outages += finding == Finding::kBroken ? 1 : 0;
    result.unproven += finding == Finding::kUnproven ? 1 : 0;
    if (finding == Finding::kUnproven && result.runs >= away.upto) search.blame_unproven();
  }
  return result;
}

std::string lines_like(const std::string& line, uint64_t count) {
  std::string lines;
  for (uint64_t i = 0; i < count; ++i) lines += line;
  return lines;
}

// Returns the number of rounds in which a line ended up on the wrong side.
int wrong_rounds() {
  std::mt19937 dice(1);
  int wrong = 0;
  for (int round = 0; round < 3000; ++round) {
    std::string batch = "a\n", good = batch, bad;
    for (auto lines = dice() % 40; lines > 0; --lines) {
      const bool is_bad = dice() % 5 == 0;
      const std::string line = std::string(dice() % 3 == 0 ? dice() % 200 : 0, 'a') + (is_bad ? "x\n" : "\n");
      batch.insert(0, line);
      (is_bad ? bad : good).insert(0, line);
    }
    const int from = dice() % 4 == 0 ? 0 : static_cast<int>(dice() % 60);
    const Away away{from, from + static_cast<int>(dice() % 50)};
    const Sifted result = sift(batch, away, {dice() % 2 == 0 ? "" : "earlier\n"});
    wrong += result.passed != good || result.poison != bad ? 1 : 0;
  }
  return wrong;
}

TEST(Bisection, ExactlyTheBadLinesAreBlamedWheneverAnOutageBeginsAndEnds) { EXPECT_EQ(wrong_rounds(), 0); }

TEST(Bisection, WithoutAWitnessAnOutageBlamesGoodLines) {
  broken_variant = Variant::kQuarantineWithoutWitness;
  EXPECT_GT(wrong_rounds(), 0);
  broken_variant = Variant::kNone;
}

TEST(Bisection, OneLineAmong4096TakesTwoRunsForEachHalving) {
  const std::string batch = lines_like("a\n", 1000) + "x\n" + lines_like("a\n", 3095);
  EXPECT_EQ(sift(batch, {}, {"a\n"}).runs, 2 * 12 + 2 * kProgramTries - 1);
}

TEST(Bisection, ALongRunOfBadLinesIsToldFromABrokenProgram) {
  const std::string bad = lines_like("x\n", 300);
  EXPECT_EQ(sift(bad + "a\n").poison, bad);
  EXPECT_EQ(sift("a\n" + bad, {}, {"a\n"}).poison, bad);
  EXPECT_EQ(sift(bad, {}, {}, "a\n").poison, bad) << "a later line is a witness too";
  const Sifted hopeless = sift(bad);
  EXPECT_EQ(hopeless.poison, "");
  EXPECT_GT(hopeless.outages, 0);
}

TEST(Bisection, AWitnessThatHasBecomeABadLineIsReplaced) {
  const Sifted result = sift("x\na\n", {}, {"x once passed\n"});
  EXPECT_EQ(result.poison, "x\n");
  EXPECT_EQ(result.outages, 0);
}

TEST(Bisection, OnlyAFewLinesAreBlamedWithoutAWitness) {
  const Sifted few = sift(lines_like("x\n", kUnprovenLines - 1));
  EXPECT_EQ(few.poison, lines_like("x\n", kUnprovenLines - 1));
  EXPECT_EQ(few.unproven, 1);
  EXPECT_EQ(sift(lines_like("x\n", kUnprovenLines)).poison, "");
  EXPECT_EQ(sift("x\n", {}, {"", kUnprovenLines - 1}).poison, "") << "the count spans batches";
}

TEST(ProgramHistory, ItRoundTripsAndIgnoresOtherBytes) {
  EXPECT_EQ(ProgramHistory().encode(), "");
  EXPECT_EQ(ProgramHistory::decode(ProgramHistory{"a\n"}.encode()).good_line, "a\n");
  EXPECT_EQ(ProgramHistory::decode(ProgramHistory{"", 3}.encode()).unproven, 3);
  EXPECT_EQ(ProgramHistory{std::string(5000, '\n')}.encode(), "");
  EXPECT_EQ(ProgramHistory::decode("no line").good_line, "");
}
}  // namespace
}  // namespace rs
