#include "operators/aggregate/stats/big_number.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>

#include "base/check.h"
#include "rows/value/numbers.h"

namespace rs::stats {
namespace {
using Magnitude = unsigned __int128;
constexpr int kDigitBits = 32;
constexpr int64_t kDigitMask = 0xffffffff;
constexpr int kMostStoredDigits = 288;  // A sum of the fourth powers of floats spans about 270.
constexpr int kDecimalStep = 18;        // The highest power of ten that fits into 63 bits.
}  // namespace

// Makes room for the digits with the indexes [from, to).
void BigNumber::cover(int from, int to) {
  if (digits_.empty()) low_ = from;
  if (from < low_) {
    digits_.insert(digits_.begin(), static_cast<size_t>(low_ - from), 0);
    low_ = from;
  }
  if (to - low_ > std::ssize(digits_)) digits_.resize(static_cast<size_t>(to - low_));
}

void BigNumber::add(__int128 mantissa, int exponent) {
  if (mantissa == 0) return;
  const int64_t sign = mantissa < 0 ? -1 : 1;
  Magnitude rest = mantissa < 0 ? -static_cast<Magnitude>(mantissa) : static_cast<Magnitude>(mantissa);
  const int index = exponent >> 5, shift = exponent & (kDigitBits - 1);
  cover(index, index + (rest >> 64 == 0 ? 3 : 5));
  int64_t* digit = &digits_[static_cast<size_t>(index - low_)];
  *digit += sign * static_cast<uint32_t>(rest << shift);
  for (rest >>= kDigitBits - shift; rest != 0; rest >>= kDigitBits) *++digit += sign * static_cast<uint32_t>(rest);
  if (++additions_ == kMostAdditions) normalize();
}

void BigNumber::add(const BigNumber& other) {
  RS_CHECK(&other != this, "the digits move while they are read");
  int index = other.low_;
  for (const int64_t digit : other.digits_) add(digit, kDigitBits * index++);
}

// Afterwards only the highest digit can be negative.
void BigNumber::carry() {
  int64_t carried = 0;
  for (int64_t& digit : digits_) {
    digit += carried;
    carried = digit >> kDigitBits;
    digit &= kDigitMask;
  }
  digits_.push_back(carried);
}

void BigNumber::normalize() {
  additions_ = 0;
  carry();
  if (digits_.back() < 0) {
    for (int64_t& digit : digits_) digit = -digit;
    carry();
    RS_CHECK(digits_.back() >= 0, "the negation of a negative number is positive");
    for (int64_t& digit : digits_) digit = -digit;
  }
  while (!digits_.empty() && digits_.back() == 0) digits_.pop_back();
  const auto first = std::ranges::find_if(digits_, [](int64_t digit) { return digit != 0; });
  low_ = digits_.empty() ? 0 : low_ + static_cast<int32_t>(first - digits_.begin());
  digits_.erase(digits_.begin(), first);
}

BigNumber BigNumber::normalized() const {
  BigNumber copy = *this;
  copy.normalize();
  return copy;
}

BigNumber BigNumber::times(const BigNumber& other) const {
  BigNumber product;
  int index = low_ + other.low_;
  for (const int64_t a : digits_) {
    int position = index++;
    for (const int64_t b : other.digits_) product.add(static_cast<__int128>(a) * b, kDigitBits * position++);
  }
  product.normalize();
  return product;
}

BigNumber BigNumber::times_power_of_ten(int exponent) const {
  RS_CHECK(exponent >= 0, "a multiplication stays exact");
  BigNumber product = *this;
  for (; exponent > 0; exponent -= kDecimalStep)
    product = product.times(BigNumber(rows::power_of_ten(std::min(exponent, kDecimalStep))));
  return product;
}

BigNumber BigNumber::over(uint64_t divisor) const {
  RS_CHECK(divisor > 0, "there is something to divide by");
  BigNumber quotient = normalized();
  if (quotient.digits_.empty()) return quotient;
  const int64_t sign = quotient.digits_.back() < 0 ? -1 : 1;
  quotient.cover(quotient.low_ - 4, quotient.low_);
  Magnitude rest = 0;
  for (size_t i = quotient.digits_.size(); i-- > 0;) {
    rest = rest << kDigitBits | static_cast<uint64_t>(sign * quotient.digits_[i]);
    const auto digit = static_cast<int64_t>(rest / divisor);
    rest %= divisor;
    quotient.digits_[i] = sign * (i == 0 && rest != 0 ? digit | 1 : digit);
  }
  return quotient;
}

BigNumber BigNumber::over_power_of_ten(int exponent) const {
  BigNumber quotient = *this;
  for (; exponent > 0; exponent -= kDecimalStep)
    quotient = quotient.over(static_cast<uint64_t>(rows::power_of_ten(std::min(exponent, kDecimalStep))));
  return quotient;
}

double BigNumber::to_double() const {
  const BigNumber number = normalized();
  const std::vector<int64_t>& digits = number.digits_;
  if (digits.empty()) return 0;
  const size_t dropped = digits.size() - std::min<size_t>(digits.size(), 3);
  Magnitude top = 0;
  for (size_t i = digits.size(); i-- > dropped;) top = top << kDigitBits | static_cast<uint64_t>(std::abs(digits[i]));
  if (dropped > 0) top |= 1;  // The lowest digit is not zero, which decides a tie.
  const double size = std::ldexp(static_cast<double>(top), kDigitBits * (number.low_ + static_cast<int>(dropped)));
  return digits.back() < 0 ? -size : size;
}

double BigNumber::square_root() const {
  BigNumber scaled = normalized();
  const int top = scaled.low_ + static_cast<int>(scaled.digits_.size());
  scaled.low_ -= top;
  return std::ldexp(std::sqrt(scaled.to_double()), top * kDigitBits / 2);
}

std::optional<__int128> BigNumber::to_integer() const {
  const BigNumber number = normalized();
  if (number.digits_.empty()) return 0;
  if (number.low_ < 0 || number.low_ + std::ssize(number.digits_) > 4) return std::nullopt;
  Magnitude size = 0;
  int index = number.low_;
  for (const int64_t digit : number.digits_) size |= static_cast<Magnitude>(std::abs(digit)) << (kDigitBits * index++);
  if (size >> 127 != 0) return std::nullopt;
  return number.digits_.back() < 0 ? -static_cast<__int128>(size) : static_cast<__int128>(size);
}

void BigNumber::write(std::string* out) const {
  const BigNumber number = normalized();
  const bool negative = !number.digits_.empty() && number.digits_.back() < 0;
  put_varint(out, zigzag(number.low_));
  put_varint(out, number.digits_.size() << 1 | (negative ? 1 : 0));
  for (const int64_t digit : number.digits_) put_fixed(out, static_cast<uint32_t>(std::abs(digit)));
}

bool BigNumber::read(ByteReader& in) {
  const int64_t low = unzigzag(in.varint());
  const uint64_t head = in.varint(), count = head >> 1;
  if (count > kMostStoredDigits || low < -kMostStoredDigits || low > kMostStoredDigits) return false;
  *this = BigNumber();
  low_ = static_cast<int32_t>(low);
  for (uint64_t i = 0; i < count; ++i) digits_.push_back((head & 1 ? -1 : 1) * int64_t{in.fixed<uint32_t>()});
  return in.ok();
}
}  // namespace rs::stats
