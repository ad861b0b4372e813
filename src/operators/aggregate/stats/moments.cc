#include "operators/aggregate/stats/moments.h"

#include <cmath>
#include <limits>
#include <string_view>
#include <utility>

#include "absl/strings/numbers.h"
#include "base/check.h"
#include "rows/value/convert.h"

namespace rs::stats {
namespace {
constexpr double kNoNumber = std::numeric_limits<double>::quiet_NaN();
constexpr int kMantissaBits = std::numeric_limits<double>::digits;

// A finite double is mantissa * 2^exponent.
struct BinaryNumber {
  explicit BinaryNumber(double real)
      : mantissa(static_cast<int64_t>(std::ldexp(std::frexp(real, &exponent), kMantissaBits))) {
    exponent -= kMantissaBits;
  }
  int exponent = 0;
  __int128 mantissa;
};

// A single number is paired with itself.
std::pair<double, double> pair_in(const rows::Value& value) {
  if (value.type != rows::Type::kJson) {
    const std::optional<rows::Value> number = rows::as_number(value);
    const double real = number && number->is_number() ? rows::to_double(*number) : kNoNumber;
    return {real, real};
  }
  const absl::string_view inner = absl::string_view(value.data, value.size).substr(1, value.size - 2);
  const size_t comma = inner.find(',');
  std::pair<double, double> pair;
  const bool is_pair = comma != inner.npos && absl::SimpleAtod(inner.substr(0, comma), &pair.first) &&
                       absl::SimpleAtod(inner.substr(comma + 1), &pair.second);
  return is_pair ? pair : std::pair(kNoNumber, kNoNumber);
}

BigNumber product_of(int factor, std::initializer_list<const BigNumber*> others) {
  BigNumber product(factor);
  for (const BigNumber* other : others) product = product.times(*other);
  return product;
}

class Moment final : public PerGroup<std::optional<PowerSums>> {
 public:
  explicit Moment(const Aggregation& aggregation) : argument_(aggregation.argument), kind_(aggregation.kind) {}

  void add(const GroupedRows& in) override {
    for_each_value(in, argument_, [this](std::optional<PowerSums>& sums, const rows::Value& value) {
      if (!rows::is_missing(value)) begun(&sums).add(value, 1);
    });
  }
  void write(GroupId group, PartWriter& out) const override {
    if (states_[group]) states_[group]->write(out.part());
  }
  bool merge(GroupId group, ByteReader& in) override {
    PowerSums part(kind_);
    if (!part.read(in) || part.is_empty()) return false;
    begun(&states_[group]).merge(part);
    return true;
  }
  std::optional<rows::Value> result(GroupId group, rows::Arena*) const override {
    return states_[group] ? states_[group]->result() : rows::Value();
  }

 private:
  PowerSums& begun(std::optional<PowerSums>* sums) {
    if (sums->has_value()) return **sums;
    heap_bytes_ += PowerSums::heap_bytes();
    return sums->emplace(kind_);
  }

  const rows::Slot argument_;
  const Aggregation::Kind kind_;
};
}  // namespace

bool PowerSums::add(const rows::Value& value, int64_t times) {
  if (rows::is_missing(value)) return true;
  const auto [first, second] = pair_in(value);
  const bool is_finite = std::isfinite(first) && std::isfinite(second);
  count_ += static_cast<uint64_t>(times);
  if (!is_finite) not_finite_ += static_cast<uint64_t>(times);
  if (!is_finite) return not_finite_ <= count_ && static_cast<int64_t>(count_) >= 0;

  const auto add_term = [&](size_t sum, __int128 mantissa, int exponent) {
    if (times == 1 || times == -1) return sums_[sum].add(mantissa * times, exponent);
    BigNumber term;
    term.add(mantissa, exponent);
    sums_[sum].add(term.times(BigNumber(times)));
  };
  const BinaryNumber x(first), y(second);
  add_term(0, x.mantissa, x.exponent);
  if (kind_ == Aggregation::Kind::kCovariance) {
    add_term(1, y.mantissa, y.exponent);
    add_term(2, x.mantissa * y.mantissa, x.exponent + y.exponent);
  } else {
    // The square is split into halves, so that each further product fits into 128 bits.
    const __int128 square = x.mantissa * x.mantissa, high = square >> kMantissaBits,
                   low = square - (high << kMantissaBits);
    add_term(1, square, 2 * x.exponent);
    add_term(2, low * x.mantissa, 3 * x.exponent);
    add_term(2, high * x.mantissa, 3 * x.exponent + kMantissaBits);
    add_term(3, low * low, 4 * x.exponent);
    add_term(3, 2 * high * low, 4 * x.exponent + kMantissaBits);
    add_term(3, high * high, 4 * x.exponent + 2 * kMantissaBits);
  }
  return static_cast<int64_t>(count_) >= 0;
}

void PowerSums::merge(const PowerSums& other) {
  RS_CHECK(other.kind_ == kind_, "the sums are those of the same powers");
  count_ += other.count_;
  not_finite_ += other.not_finite_;
  for (size_t i = 0; i < sums_.size(); ++i) sums_[i].add(other.sums_[i]);
}

std::optional<rows::Value> PowerSums::result() const {
  if (is_empty()) return rows::Value();
  if (not_finite_ > 0) return rows::Value::of_float(kNoNumber);
  const BigNumber count(count_);
  const BigNumber *n = &count, *a = sums_.data(), *b = a + 1, *c = a + 2, *d = a + 3;
  // The moment of the order k is this sum over the kth power of the count.
  BigNumber sum;
  int order = 2;
  if (kind_ == Aggregation::Kind::kCovariance) {
    for (const BigNumber& term : {product_of(1, {n, c}), product_of(-1, {a, b})}) sum.add(term);
  } else if (kind_ == Aggregation::Kind::kThirdMoment) {
    order = 3;
    for (const BigNumber& term : {product_of(1, {n, n, c}), product_of(-3, {n, a, b}), product_of(2, {a, a, a})})
      sum.add(term);
  } else {
    order = 4;
    for (const BigNumber& term : {product_of(1, {n, n, n, d}), product_of(-4, {n, n, a, c}),
                                  product_of(6, {n, a, a, b}), product_of(-3, {a, a, a, a})})
      sum.add(term);
  }
  for (; order > 0; --order) sum = sum.over(count_);
  return rows::Value::of_float(sum.to_double());
}

void PowerSums::write(std::string* out) const {
  put_varint(out, count_);
  put_varint(out, not_finite_);
  for (const BigNumber& sum : sums_) sum.write(out);
}

bool PowerSums::read(ByteReader& in) {
  count_ = in.varint();
  not_finite_ = in.varint();
  bool is_valid = true;
  for (BigNumber& sum : sums_) is_valid &= sum.read(in);
  return is_valid;
}

std::unique_ptr<Aggregate> make_moment(const Aggregation& aggregation) { return std::make_unique<Moment>(aggregation); }
}  // namespace rs::stats
