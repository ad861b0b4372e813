#include "rows/value/short_number.h"

#include <gtest/gtest.h>

#include <random>

#include "rows/value/numbers.h"

namespace rs::rows {
namespace {
TEST(ShortNumber, AgreesWithParseDecimal) {
  std::mt19937_64 dice(1);
  int accepted = 0;
  for (int round = 0; round < 100'000; ++round) {
    std::string text(dice() % 21, '0');
    for (char& c : text) c = dice() % 8 == 0 ? "....-/:\xb0\xff"[dice() % 10] : static_cast<char>('0' + dice() % 10);
    Value number;
    aggregate::Decimal expected;
    const bool is_number = aggregate::parse_decimal(text, &expected) == aggregate::NumberFault::kNone;
    const bool is_short = is_number && !text.ends_with('.') && text.size() - text.starts_with('-') <= 18;
    ASSERT_EQ(parse_short_number(text, DecimalMark::kPlain, &number), is_short) << text;
    ASSERT_TRUE(!is_short || to_decimal(number) == expected) << text;
    accepted += is_short;
  }
  EXPECT_GT(accepted, 10'000);
}
}  // namespace
}  // namespace rs::rows
