// count, sum, avg, stddev and variance.
#include <algorithm>
#include <limits>

#include "base/check.h"
#include "operators/stats/aggregates.h"
#include "operators/stats/exact_sum.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"

namespace rs::stats {
namespace {
using rows::Value;

// Adds a written count, which is never zero. The total stays within the range of an integer value.
bool merge_count(ByteReader& in, uint64_t* count) {
  const uint64_t more = in.varint();
  if (more == 0 || more > std::numeric_limits<int64_t>::max() - *count) return false;
  *count += more;
  return true;
}

class Count final : public PerGroup<uint64_t> {
 public:
  explicit Count(const Aggregation& aggregation) : spec_(aggregation) {}

  void add(const GroupedRows& in) override {
    if (spec_.kind == Aggregation::Kind::kCountRows) {
      for (const GroupId group : in.groups) ++states_[group];
    } else if (spec_.kind == Aggregation::Kind::kCountIf) {
      for_each_value(in, spec_.argument, [](uint64_t& count, const Value& value) { count += value.is_true(); });
    } else {
      for_each_value(in, spec_.argument,
                     [](uint64_t& count, const Value& value) { count += !rows::is_missing(value); });
    }
  }
  void write(GroupId group, PartWriter& out) const override {
    if (states_[group] > 0) put_varint(out.part(), states_[group]);
  }
  bool merge(GroupId group, ByteReader& in) override { return merge_count(in, &states_[group]); }
  std::optional<Value> result(GroupId group, rows::Arena*) const override {
    return Value::of_integer(static_cast<int64_t>(states_[group]));
  }

 private:
  const Aggregation spec_;
};

struct Total {
  [[no_unique_address]] ExactSum sum;
  Units units;
  uint64_t count = 0;

  // Returns false if the value is skipped.
  bool add(const Value& value) {
    if (!units.note(value)) return false;
    ++count;
    if (value.type == rows::Type::kInteger)
      sum.add(value.integer, 0);
    else if (value.type == rows::Type::kDecimal && fits_64_bits(value.mantissa))
      sum.add(static_cast<int64_t>(value.mantissa), value.scale);
    else
      sum.add(value);
    return true;
  }
  void write(std::string* out) const {
    RS_CHECK(count > 0, "an empty state has no part");
    put_varint(out, count);
    units.write(out);
    sum.write(out);
  }
  bool merge(ByteReader& in) {
    return merge_count(in, &count) && units.merge(in) && sum.merge(in, aggregate::kMaxDigits);
  }
};

class Sum final : public PerGroup<Total> {
 public:
  explicit Sum(const Aggregation& aggregation) : spec_(aggregation) {}

  void add(const GroupedRows& in) override {
    for_each_value(in, spec_.argument, [](Total& total, const Value& value) { total.add(value); });
  }
  void write(GroupId group, PartWriter& out) const override {
    if (states_[group].count > 0) states_[group].write(out.part());
  }
  bool merge(GroupId group, ByteReader& in) override { return states_[group].merge(in); }
  std::optional<Value> result(GroupId group, rows::Arena*) const override {
    const Total& total = states_[group];
    return total.count == 0 ? Value() : total.units.apply(sum_result(spec_.kind, total.sum, total.count));
  }

 private:
  const Aggregation spec_;
};

struct Moments {
  Total total;
  ExactSum squares;
};

class Variance final : public PerGroup<Moments> {
 public:
  explicit Variance(const Aggregation& aggregation) : argument_(aggregation.argument), kind_(aggregation.kind) {}

  void add(const GroupedRows& in) override {
    for_each_value(in, argument_, [](Moments& moments, const Value& value) {
      if (moments.total.add(value)) moments.squares.add_square(value);
    });
  }
  void write(GroupId group, PartWriter& out) const override {
    const Moments& moments = states_[group];
    if (moments.total.count == 0) return;
    std::string* const part = out.part();
    moments.total.write(part);
    moments.squares.write(part);
  }
  bool merge(GroupId group, ByteReader& in) override {
    Moments& moments = states_[group];
    return moments.total.merge(in) && moments.squares.merge(in, 2 * aggregate::kMaxDigits) &&
           moments.squares.scale() == 2 * moments.total.sum.scale();
  }

  std::optional<Value> result(GroupId group, rows::Arena*) const override {
    const auto& [total, squares] = states_[group];
    if (!has_spread(kind_, total.count)) return Value();
    if (!total.sum.is_finite() || !squares.is_finite())
      return Value::of_float(std::numeric_limits<double>::quiet_NaN());
    RS_CHECK(squares.scale() == 2 * total.sum.scale(), "a square has twice the scale of its root");
    return total.units.apply(spread_result(kind_, total.sum, squares.numerator(), squares.scale(), total.count));
  }

 private:
  const rows::Slot argument_;
  const Aggregation::Kind kind_;
};

uint64_t divisor_of_spread(Aggregation::Kind kind, uint64_t count) {
  return count - (kind == Aggregation::Kind::kStddev || kind == Aggregation::Kind::kVariance ? 1 : 0);
}
}  // namespace

Value sum_result(Aggregation::Kind kind, const ExactSum& sum, uint64_t count) {
  const bool is_sum = kind == Aggregation::Kind::kSum;
  if (const auto exact = kind == Aggregation::Kind::kAverage ? std::nullopt : sum.decimal())
    return rows::exact_value(is_sum ? *exact : aggregate::quotient(*exact, count));
  return Value::of_float(sum.mean(is_sum ? 1 : count));
}

bool has_spread(Aggregation::Kind kind, uint64_t count) { return count > 0 && divisor_of_spread(kind, count) > 0; }

// The textbook formula cancels badly in floats. Here its terms are exact, and only the result is rounded.
Value spread_result(Aggregation::Kind kind, const ExactSum& sum, const BigNumber& squares, int scale, uint64_t count) {
  const BigNumber total = sum.numerator();
  BigNumber spread = squares.times(BigNumber(count));
  spread.add(total.times(total).times(BigNumber(-1)));
  spread = spread.over(count).over(divisor_of_spread(kind, count)).over_power_of_ten(scale);
  const bool takes_root = kind == Aggregation::Kind::kStddev || kind == Aggregation::Kind::kPopulationStddev;
  return Value::of_float(takes_root ? spread.square_root() : spread.to_double());
}

std::unique_ptr<Aggregate> make_count(const Aggregation& aggregation) { return std::make_unique<Count>(aggregation); }
std::unique_ptr<Aggregate> make_sum(const Aggregation& aggregation) { return std::make_unique<Sum>(aggregation); }
std::unique_ptr<Aggregate> make_variance(const Aggregation& aggregation) {
  return std::make_unique<Variance>(aggregation);
}
}  // namespace rs::stats
