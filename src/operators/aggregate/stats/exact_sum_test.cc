#include "operators/aggregate/stats/exact_sum.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <random>
#include <vector>

#include "base/check.h"
#include "rows/value/convert.h"

namespace rs::stats {
namespace {
using rows::Value;

Value spelled_number(std::string_view text) {
  const std::optional<Value> number = rows::as_number(Value::of_text(text));
  RS_CHECK(number && number->is_number(), "the test spells a number");
  return *number;
}

ExactSum sum_of_terms(const std::vector<Value>& terms) {
  ExactSum sum;
  for (const Value& term : terms) sum.add(term);
  return sum;
}

std::string bytes_of_sum(const ExactSum& sum) {
  std::string bytes;
  sum.write(&bytes);
  return bytes;
}

TEST(BigNumber, DivisionAndConversionRoundCorrectly) {
  std::mt19937_64 random(1);
  for (int i = 0; i < 2000; ++i) {
    const int64_t numerator = static_cast<int64_t>(random()) >> (11 + random() % 50);
    const uint64_t divisor = (random() >> (11 + random() % 50)) + 1;
    ASSERT_EQ(BigNumber(numerator).over(divisor).to_double(),
              static_cast<double>(numerator) / static_cast<double>(divisor));
  }
  EXPECT_EQ(BigNumber(1).times_power_of_ten(40).to_double(), 1e40);
  EXPECT_EQ(BigNumber(-3).over_power_of_ten(70).to_double(), -3e-70);
  EXPECT_DOUBLE_EQ(BigNumber(4).times_power_of_ten(400).square_root(), 2e200);
}

TEST(BigNumber, ProductsAreExact) {
  std::mt19937_64 random(2);
  for (int i = 0; i < 2000; ++i) {
    const int64_t a = static_cast<int64_t>(random()) >> random() % 64,
                  b = static_cast<int64_t>(random()) >> random() % 64;
    ASSERT_TRUE(BigNumber(a).times(BigNumber(b)).to_integer() == static_cast<__int128>(a) * b);
  }
  EXPECT_FALSE(BigNumber(1).over(2).to_integer());
  EXPECT_FALSE(BigNumber(1).times_power_of_ten(39).to_integer());
}

TEST(ExactSum, FloatsDoNotAbsorbEachOther) {
  EXPECT_EQ(sum_of_terms({Value::of_float(1e308), Value::of_float(1e308), Value::of_float(5e-324),
                          Value::of_float(-1e308), Value::of_float(-1e308)})
                .mean(1),
            5e-324);
  EXPECT_EQ(sum_of_terms({Value::of_float(0.5), spelled_number("0.1"), Value::of_integer(-3)}).mean(2), -1.2);
}

TEST(ExactSum, DecimalsStayExactIfTheResultFits) {
  const Value most = spelled_number("99999999999999999999999999999999999999");
  const Value least = spelled_number("-99999999999999999999999999999999999999");
  const std::optional<aggregate::Decimal> sum =
      sum_of_terms({most, most, spelled_number("1.50"), least, least}).decimal();
  ASSERT_TRUE(sum);
  EXPECT_EQ(aggregate::to_text(*sum), "1.50");
  EXPECT_FALSE(sum_of_terms({most, most}).decimal());
  EXPECT_EQ(sum_of_terms({most, most}).mean(1), 2e38);
}

TEST(ExactSum, InfinitiesAndNan) {
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  EXPECT_EQ(sum_of_terms({Value::of_float(-kInfinity), Value::of_integer(1)}).mean(1), -kInfinity);
  EXPECT_TRUE(std::isnan(sum_of_terms({Value::of_float(-kInfinity), Value::of_float(kInfinity)}).mean(1)));
  EXPECT_TRUE(std::isnan(sum_of_terms({Value::of_float(std::nan(""))}).mean(1)));
}

TEST(ExactSum, NeitherOrderNorMergesChangeItsBytes) {
  std::mt19937_64 random(3);
  for (int round = 0; round < 200; ++round) {
    std::vector<Value> terms;
    for (uint64_t i = 1 + random() % 12; i > 0; --i) {
      const int64_t digits = static_cast<int64_t>(random()) >> random() % 64;
      if (round % 2 == 0 && random() % 3 == 0)
        terms.push_back(
            Value::of_float(std::ldexp(static_cast<double>(digits), static_cast<int>(random() % 400) - 200)));
      else
        terms.push_back(Value::of_decimal({digits, static_cast<uint8_t>(random() % (round % 3 == 0 ? 39 : 3))}));
    }
    const std::string expected = bytes_of_sum(sum_of_terms(terms));
    std::shuffle(terms.begin(), terms.end(), random);
    ASSERT_EQ(bytes_of_sum(sum_of_terms(terms)), expected);
    const auto middle = terms.begin() + static_cast<ptrdiff_t>(random() % terms.size());
    ExactSum merged = sum_of_terms({middle, terms.end()});
    const std::string part = bytes_of_sum(sum_of_terms({terms.begin(), middle}));
    ByteReader in(part);
    ASSERT_TRUE(merged.merge(in, aggregate::kMaxDigits) && in.done());
    ASSERT_EQ(bytes_of_sum(merged), expected);
  }
}
}  // namespace
}  // namespace rs::stats
