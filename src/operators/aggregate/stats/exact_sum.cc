#include "operators/aggregate/stats/exact_sum.h"

#include <array>
#include <bit>
#include <cmath>
#include <limits>

#include "base/check.h"
#include "operators/aggregate/payload.h"

namespace rs::stats {
namespace {
constexpr auto kPowersOfTen = [] {
  std::array<int64_t, 19> powers{1};
  for (size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
  return powers;
}();
constexpr int64_t kExactInDouble = int64_t{1} << 53;
}  // namespace

ExactSum::Wide& ExactSum::wide() {
  if (!wide_) wide_ = std::make_unique<Wide>();
  return *wide_;
}

BigNumber ExactSum::decimals() const {
  BigNumber sum(small_);
  if (wide_) sum.add(wide_->decimals);
  return sum;
}

void ExactSum::raise_scale(uint8_t scale) {
  RS_CHECK(scale > scale_, "the scale only grows");
  const size_t steps = scale - scale_;
  int64_t raised = 0;
  if (!wide_ && steps < kPowersOfTen.size() && !__builtin_mul_overflow(small_, kPowersOfTen[steps], &raised)) {
    small_ = raised;
  } else if (wide_ || small_ != 0) {
    wide().decimals = decimals().times_power_of_ten(static_cast<int>(steps));
    small_ = 0;
  }
  scale_ = scale;
}

void ExactSum::add_long(const BigNumber& mantissa, uint8_t scale) {
  if (scale > scale_) raise_scale(scale);
  wide().decimals.add(mantissa.times_power_of_ten(scale_ - scale));
}

void ExactSum::add_decimal(__int128 mantissa, uint8_t scale) {
  if (scale > scale_) raise_scale(scale);
  const size_t steps = scale_ - scale;
  if (steps > 0) {
    if (steps >= kPowersOfTen.size() || !fits_64_bits(mantissa)) return add_long(BigNumber(mantissa), scale);
    mantissa *= kPowersOfTen[steps];
  }
  if (fits_64_bits(mantissa) && fits_64_bits(mantissa + small_))
    small_ += static_cast<int64_t>(mantissa);
  else
    wide().decimals.add(mantissa, 0);
}

template <bool kSquared>
[[gnu::always_inline]] inline void ExactSum::add_power_of_float(double real) {
  flags_ |= kFloats;
  Wide& parts = wide_ ? *wide_ : wide();
  if (!std::isfinite(real)) {
    if (!(real < 0)) flags_ |= kPlusInfinity;
    if (!(real > 0)) flags_ |= kMinusInfinity;
    return;
  }
  constexpr int kFractionBits = 52, kLowestExponent = -1074;
  const auto bits = std::bit_cast<uint64_t>(real);
  const auto biased = static_cast<int>(bits >> kFractionBits & 0x7ff);
  const uint64_t leading = uint64_t{1} << kFractionBits;
  const auto mantissa = static_cast<int64_t>((bits & (leading - 1)) | (biased > 0 ? leading : 0));
  const int exponent = kLowestExponent + (biased > 0 ? biased - 1 : 0);
  const int64_t sign = static_cast<int64_t>(bits) >> 63;  // A branch on it could not be predicted.
  if (!kSquared) return parts.floats.add_short((mantissa ^ sign) - sign, exponent);
  const __int128 square = __int128{mantissa} * mantissa;
  parts.floats.add_short(static_cast<int64_t>(square & INT64_MAX), 2 * exponent);
  parts.floats.add_short(static_cast<int64_t>(square >> 63), 2 * exponent + 63);
}

void ExactSum::add_floats(__int128 mantissa, int exponent) {
  flags_ |= kFloats;
  wide().floats.add(mantissa, exponent);
}

void ExactSum::add(const rows::Value& number) {
  if (number.type == rows::Type::kFloat) return add_power_of_float<false>(number.real);
  if (number.type == rows::Type::kDecimal) return add_decimal(number.mantissa, number.scale);
  add(number.integer, 0);
}

void ExactSum::add_square(const rows::Value& number) {
  if (number.type == rows::Type::kFloat) return add_power_of_float<true>(number.real);
  const bool is_decimal = number.type == rows::Type::kDecimal;
  const __int128 mantissa = is_decimal ? number.mantissa : number.integer;
  const auto scale = static_cast<uint8_t>(is_decimal ? 2 * number.scale : 0);
  if (fits_64_bits(mantissa)) return add_decimal(mantissa * mantissa, scale);
  add_long(BigNumber(mantissa).times(BigNumber(mantissa)), scale);
}

std::optional<aggregate::Decimal> ExactSum::decimal() const {
  if (flags_ != 0) return std::nullopt;
  const std::optional<__int128> mantissa = wide_ ? decimals().to_integer() : std::optional<__int128>(small_);
  if (!mantissa || !aggregate::is_valid({*mantissa, scale_})) return std::nullopt;
  return aggregate::Decimal{*mantissa, scale_};
}

BigNumber ExactSum::numerator() const {
  RS_CHECK(is_finite(), "infinity has no digits");
  BigNumber sum = decimals();
  if (wide_) sum.add(wide_->floats.times_power_of_ten(scale_));
  return sum;
}

double ExactSum::mean(uint64_t count) const {
  RS_CHECK(count > 0, "a mean has values");
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  if ((flags_ & kPlusInfinity) && (flags_ & kMinusInfinity)) return std::numeric_limits<double>::quiet_NaN();
  if (!is_finite()) return flags_ & kPlusInfinity ? kInfinity : -kInfinity;
  if (!wide_ && scale_ < kPowersOfTen.size() && small_ > -kExactInDouble && small_ < kExactInDouble) {
    const __int128 divisor = static_cast<__int128>(count) * kPowersOfTen[scale_];
    if (divisor < kExactInDouble) return static_cast<double>(small_) / static_cast<double>(divisor);
  }
  return numerator().over(count).over_power_of_ten(scale_).to_double();
}

void ExactSum::write(std::string* out) const {
  const std::optional<__int128> mantissa = wide_ ? decimals().to_integer() : std::optional<__int128>(small_);
  const bool is_long = !mantissa || !fits_64_bits(*mantissa);
  out->push_back(static_cast<char>(flags_ | (is_long ? kLong : 0)));
  out->push_back(static_cast<char>(scale_));
  if (is_long)
    decimals().write(out);
  else
    put_varint(out, zigzag(static_cast<int64_t>(*mantissa)));
  if ((flags_ & kFloats) == 0) return;
  RS_CHECK(wide_ != nullptr, "floats are summed in the wide part");
  wide_->floats.write(out);
}

char* ExactSum::write_short(char* to) const {
  *to++ = static_cast<char>(flags_);
  *to++ = static_cast<char>(scale_);
  return aggregate::put_varint(zigzag(small_), to);
}

bool ExactSum::merge(ByteReader& in, int most_scale) {
  const auto flags = in.fixed<uint8_t>(), scale = in.fixed<uint8_t>();
  if (flags >= 2 * kLong || scale > most_scale) return false;
  if (flags != 0) return merge_wide(in, flags, scale);
  add(unzigzag(in.varint()), scale);
  return in.ok();
}

bool ExactSum::merge_wide(ByteReader& in, uint8_t flags, uint8_t scale) {
  BigNumber part;
  if ((flags & kLong) == 0) {
    add(unzigzag(in.varint()), scale);
  } else {
    if (!part.read(in)) return false;
    add_long(part, scale);
  }
  if (flags & kFloats) {
    if (!part.read(in)) return false;
    wide().floats.add(part);
  }
  flags_ |= flags & ~kLong;
  return in.ok();
}
}  // namespace rs::stats
