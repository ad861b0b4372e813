#include "rows/functions/short_operands.h"

#include <gtest/gtest.h>

#include <random>

#include "absl/strings/str_format.h"

namespace rs::rows {
namespace {
TEST(ShortOperands, DatesAgreeWithTheGeneralParser) {
  std::mt19937 random(10);
  int accepted = 0;
  std::pair<uint64_t, int64_t> previous;
  for (int round = 0; round < 20'000; ++round) {
    std::string text = absl::StrFormat("%04d-%02d-%02d", random() % 10'000, random() % 14, random() % 33);
    if (round % 10 == 0) text[random() % text.size()] = "/:a -"[random() % 5];
    int64_t micros = 0;
    const uint64_t rank = rank_of_short_date(Value::of_cell(text));
    ASSERT_EQ(read_short_date(Value::of_cell(text), &micros), rank != 0) << text;
    if (rank == 0) continue;
    ASSERT_TRUE(accepted++ == 0 || (rank <=> previous.first) == (micros <=> previous.second)) << text;
    previous = {rank, micros};
    const std::optional<Ticks> general = parse_time(text);
    ASSERT_TRUE(general.has_value()) << text;
    ASSERT_EQ(micros, general->micros) << text;
  }
  EXPECT_GT(accepted, 10'000);
}
}  // namespace
}  // namespace rs::rows
