// Sums, means, variances and quantiles of a frame.
#include <algorithm>
#include <cmath>
#include <iterator>
#include <limits>
#include <map>
#include <vector>

#include "base/check.h"
#include "operators/over/frame_aggregate.h"
#include "operators/stats/aggregates.h"
#include "operators/stats/exact_sum.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"

namespace rs::over {
namespace {
using rows::Value;

// The counterpart of stats::Units from which values can leave.
class UnitCounts {
 public:
  // Returns the value as a number, or null if it is neither a number nor a duration.
  Value count(const Value& value, int step) {
    if (value.type == rows::Type::kDuration) {
      durations_ += step;
      return Value::of_integer(value.integer);
    }
    if (!value.is_number()) return {};
    const bool is_zero = value.type == rows::Type::kFloat ? value.real == 0 : rows::to_decimal(value).mantissa == 0;
    numbers_ += is_zero ? 0 : step;
    return value;
  }
  std::optional<Value> apply(const Value& number) const {
    stats::Units units;
    if (durations_ > 0) units.note(Value::of_duration(1));
    if (numbers_ > 0) units.note(Value::of_integer(1));
    return units.apply(number);
  }
  void write(std::string* out) const {
    put_varint(out, durations_);
    put_varint(out, numbers_);
  }
  void read(ByteReader& in) {
    durations_ = in.varint();
    numbers_ = in.varint();
  }

 private:
  uint64_t durations_ = 0, numbers_ = 0;
};

// Exact sums can subtract a term without error, but would keep its scale, and that it was a float or infinite. Each
// such class of terms therefore has a sum of its own, which is dropped with its last term.
class FrameSum final : public FrameAggregate {
 public:
  explicit FrameSum(const WindowCall& call) : kind_(call.kind) {}

  void add(const FrameRow& row) override {
    const Value number = units_.count(row.value, 1);
    if (number.is_null()) return;
    auto terms = std::ranges::find(classes_, class_of(number), &Terms::id);
    if (terms == classes_.end()) terms = classes_.insert(terms, Terms{.id = class_of(number)});
    ++terms->count;
    terms->sum.add(number);
    if (has_squares()) terms->squares.add_square(number);
  }

  void remove(const FrameRow& row) override {
    const Value number = units_.count(row.value, -1);
    if (number.is_null()) return;
    const auto terms = std::ranges::find(classes_, class_of(number), &Terms::id);
    RS_CHECK(terms != classes_.end(), "the row has been added");
    if (--terms->count == 0) {
      classes_.erase(terms);
      return;
    }
    if (terms->id > kFloats) return;
    terms->sum.add(negated(number));
    if (has_squares()) terms->removed_squares.add_square(number);
  }

  std::optional<Value> result(rows::Arena*) override {
    if (classes_.empty()) return Value();
    if (classes_.size() == 1) return result_of(classes_[0]);
    std::string bytes;
    for (const Terms& terms : classes_) terms.write(&bytes);
    Terms all;
    for (ByteReader in(bytes); !in.done();) RS_CHECK(all.merge(in), "the sums have just been written");
    return result_of(all);
  }
  size_t bytes() const override { return sizeof *this + classes_.capacity() * sizeof(Terms); }

  void write(std::string* out) const override {
    units_.write(out);
    put_varint(out, classes_.size());
    for (const Terms& terms : classes_) terms.write(out);
  }
  bool read(ByteReader& in) override {
    units_.read(in);
    for (uint64_t left = in.varint(); left > 0; --left)
      if (!classes_.emplace_back().merge(in) || classes_.back().count == 0) return false;
    return in.ok();
  }

 private:
  using Kind = WindowCall::Kind;
  // The class of an exact number is its scale.
  static constexpr uint8_t kFloats = aggregate::kMaxDigits + 1, kNaNs = kFloats + 1, kInfinities = kNaNs + 1;

  struct Terms {
    uint8_t id = 0;
    uint64_t count = 0;
    stats::ExactSum sum = {}, squares = {}, removed_squares = {};

    void write(std::string* out) const {
      put_fixed(out, id);
      put_varint(out, count);
      for (const stats::ExactSum* each : {&sum, &squares, &removed_squares}) each->write(out);
    }
    bool merge(ByteReader& in) {
      id = in.fixed<uint8_t>();
      count += in.varint();
      return sum.merge(in, aggregate::kMaxDigits) && squares.merge(in, 2 * sum.scale()) &&
             removed_squares.merge(in, squares.scale());
    }
  };

  static uint8_t class_of(const Value& number) {
    if (number.type != rows::Type::kFloat) return rows::to_decimal(number).scale;
    if (std::isfinite(number.real)) return kFloats;
    return std::isnan(number.real) ? kNaNs : kInfinities + (number.real < 0 ? 1 : 0);
  }
  static Value negated(const Value& number) {
    if (number.type == rows::Type::kFloat) return Value::of_float(-number.real);
    const aggregate::Decimal exact = rows::to_decimal(number);
    return rows::exact_value({-exact.mantissa, exact.scale});
  }
  bool has_squares() const { return kind_ >= Kind::kStddev; }

  std::optional<Value> result_of(const Terms& terms) const {
    if (has_squares()) return spread_of(terms);
    if (kind_ == Kind::kAverage) return units_.apply(Value::of_float(terms.sum.mean(terms.count)));
    const std::optional<aggregate::Decimal> sum = terms.sum.decimal();
    return units_.apply(sum ? rows::exact_value(*sum) : Value::of_float(terms.sum.mean(1)));
  }

  std::optional<Value> spread_of(const Terms& terms) const {
    using stats::BigNumber;
    const uint64_t divisor = terms.count - (kind_ == Kind::kStddev || kind_ == Kind::kVariance ? 1 : 0);
    if (divisor == 0) return Value();
    if (!terms.sum.is_finite() || !terms.squares.is_finite())
      return Value::of_float(std::numeric_limits<double>::quiet_NaN());
    const int scale = terms.squares.scale();
    const BigNumber sum = terms.sum.numerator(), minus_one(-1);
    BigNumber spread = terms.squares.numerator();
    spread.add(
        terms.removed_squares.numerator().times_power_of_ten(scale - terms.removed_squares.scale()).times(minus_one));
    spread = spread.times(BigNumber(terms.count));
    spread.add(sum.times(sum).times(minus_one));
    spread = spread.over(terms.count).over(divisor).over_power_of_ten(scale);
    return units_.apply(Value::of_float(kind_ < Kind::kVariance ? spread.square_root() : spread.to_double()));
  }

  const Kind kind_;
  UnitCounts units_;
  std::vector<Terms> classes_;
};

// Counts each different value, and keeps a cursor at the last result. A row moves the result by at most one place.
class FrameQuantile final : public FrameAggregate {
 public:
  explicit FrameQuantile(const WindowCall& call) : call_(call) {}

  void add(const FrameRow& row) override {
    if (const Value number = units_.count(row.value, 1); !number.is_null()) insert(real_of(number), 1);
  }

  void remove(const FrameRow& row) override {
    const Value number = units_.count(row.value, -1);
    if (number.is_null()) return;
    const auto found = counts_.find(real_of(number));
    RS_CHECK(found != counts_.end(), "the row has been added");
    --total_;
    if (NanLast()(found->first, cursor_->first)) --below_;
    if (--found->second > 0) return;
    if (found == cursor_ && found == counts_.begin()) {
      ++cursor_;
    } else if (found == cursor_) {
      below_ -= (--cursor_)->second;
    }
    counts_.erase(found);
  }

  std::optional<Value> result(rows::Arena*) override {
    if (total_ == 0) return Value();
    const bool is_discrete = call_.kind == WindowCall::Kind::kQuantile;
    const __int128 scaled = static_cast<__int128>(is_discrete ? total_ : total_ - 1) * call_.number;
    if (is_discrete) {
      const double real = value_at(static_cast<uint64_t>(scaled == 0 ? 0 : (scaled - 1) / Aggregation::kWhole));
      const bool is_whole = real == std::floor(real) && std::abs(real) <= 0x1p53;
      return units_.apply(is_whole ? Value::of_integer(static_cast<int64_t>(real)) : Value::of_float(real));
    }
    const auto rank = static_cast<uint64_t>(scaled / Aggregation::kWhole);
    const double weight = static_cast<double>(scaled % Aggregation::kWhole) / Aggregation::kWhole;
    const double low = value_at(rank), high = weight == 0 ? low : value_at(rank + 1);
    return units_.apply(Value::of_float(low == high ? low : low * (1 - weight) + high * weight));
  }
  size_t bytes() const override { return sizeof *this + counts_.size() * kNodeBytes; }

  void write(std::string* out) const override {
    units_.write(out);
    put_varint(out, counts_.size());
    for (const auto& [real, count] : counts_) {
      put_fixed(out, real);
      put_varint(out, count);
    }
  }
  bool read(ByteReader& in) override {
    units_.read(in);
    for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      const auto real = in.fixed<double>();
      insert(real, in.varint());
    }
    return in.ok();
  }

 private:
  static constexpr size_t kNodeBytes = 64;
  struct NanLast {
    bool operator()(double a, double b) const { return !std::isnan(a) && (std::isnan(b) || a < b); }
  };
  using Counts = std::map<double, uint64_t, NanLast>;

  static double real_of(const Value& number) { return rows::to_double(number) + 0.0; }  // The sum is never -0.

  void insert(double real, uint64_t count) {
    counts_[real] += count;
    if (total_ == 0) cursor_ = counts_.begin();
    if (NanLast()(real, cursor_->first)) below_ += count;
    total_ += count;
  }

  // Returns the value that has `rank` values before it.
  double value_at(uint64_t rank) {
    RS_CHECK(rank < total_, "the rank is that of a value");
    while (rank < below_) below_ -= (--cursor_)->second;
    for (; rank >= below_ + cursor_->second; ++cursor_) below_ += cursor_->second;
    return cursor_->first;
  }

  const WindowCall& call_;
  UnitCounts units_;
  Counts counts_;
  Counts::iterator cursor_;         // It is valid unless there are no values.
  uint64_t total_ = 0, below_ = 0;  // The number of all values, and of those before the cursor.
};
}  // namespace

std::unique_ptr<FrameAggregate> make_frame_sum(const WindowCall& call) { return std::make_unique<FrameSum>(call); }
std::unique_ptr<FrameAggregate> make_frame_quantile(const WindowCall& call) {
  return std::make_unique<FrameQuantile>(call);
}
}  // namespace rs::over
