// count, sum, avg, stddev and variance.
#include <algorithm>
#include <limits>
#include <vector>

#include "base/check.h"
#include "operators/aggregate/stats/aggregates.h"
#include "operators/aggregate/stats/exact_sum.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"
#include "rows/vector/loops.h"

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

// A finite double is its digits times 2 to the power of its exponent minus kExponentBias. An exponent of 0 means 1.
constexpr int kNotFiniteExponent = 0x7ff, kExponentBias = 1075;
int exponent_of(int64_t bits) { return static_cast<int>(bits >> 52 & kNotFiniteExponent); }
int64_t digits_of(int64_t bits) {
  constexpr int64_t kLeadingBit = int64_t{1} << 52;
  const int64_t size = (bits & (kLeadingBit - 1)) | (exponent_of(bits) > 0 ? kLeadingBit : 0);
  return (size ^ bits >> 63) - (bits >> 63);
}

class Count final : public PerGroup<uint64_t> {
 public:
  explicit Count(const Aggregation& aggregation) : spec_(aggregation) {}

  void add(const GroupedRows& in) override {
    if (spec_.kind == Aggregation::Kind::kCountRows) {
      if (states_.size() == 1)
        states_[0] += in.groups.size();
      else
        for (const GroupId group : in.groups) ++states_[group];
    } else if (spec_.kind == Aggregation::Kind::kCountIf) {
      for_each_value(in, spec_.argument, [](uint64_t& count, const Value& value) { count += value.is_true(); });
    } else if (const rows::Vector vector = in.slots.vector(spec_.argument); vector.has_words()) {
      for_each_word(in, vector, [](uint64_t& count, int64_t) { ++count; });
    } else {
      for_each_value(in, spec_.argument,
                     [](uint64_t& count, const Value& value) { count += !rows::is_missing(value); });
    }
  }
  void write(GroupId group, PartWriter& out) const override {
    if (states_[group] > 0) out.put_short_part([&](char* to) { return aggregate::put_varint(states_[group], to); });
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
    const rows::Vector vector = in.slots.vector(spec_.argument);
    if (vector.form.type == rows::WordType::kExact) return add_exact(in, vector);
    if (vector.form.type == rows::WordType::kFloat && add_floats(in, vector)) return;
    for_each_value(in, spec_.argument, [](Total& total, const Value& value) { total.add(value); });
  }
  void write(GroupId group, PartWriter& out) const override {
    const Total& total = states_[group];
    if (total.count == 0) return;
    if (!total.sum.is_short()) return total.write(out.part());
    out.put_short_part([&total](char* to) {
      return total.sum.write_short(total.units.write(aggregate::put_varint(total.count, to)));
    });
  }
  [[gnu::flatten]] bool merge(GroupId group, ByteReader& in) override { return states_[group].merge(in); }
  std::optional<Value> result(GroupId group, rows::Arena*) const override {
    const Total& total = states_[group];
    return total.count == 0 ? Value() : total.units.apply(sum_result(spec_.kind, total.sum, total.count));
  }

 private:
  // The sum of one group in one batch.
  struct Subtotal {
    __int128 sum = 0;
    uint64_t count = 0;
    int64_t bits = 0;  // It is 0 only if all terms are.
  };

  bool has_few_groups(const GroupedRows& in) const { return 4 * states_.size() <= in.rows.size(); }

  // Sums digits(word) * factor(word) for each group, and then calls add(ExactSum&, __int128) for the groups with terms.
  template <class Digits, class Factor, class Add>
  void add_subtotals(const GroupedRows& in, const rows::Vector vector, Digits digits, Factor factor, Add add) {
    const auto add_term = [&](uint32_t row, Subtotal& to) {
      if (vector.has_null_word(row)) return;
      const int64_t term = digits(vector.words[row]);
      to = {to.sum + __int128{term} * factor(vector.words[row]), to.count + 1, to.bits | term};
    };
    subtotals_.assign(states_.size(), {});
    Subtotal* const subtotals = subtotals_.data();
    if (states_.size() == 1) {
      Subtotal only;  // It stays in registers.
      for (const uint32_t row : in.rows) add_term(row, only);
      subtotals[0] = only;
    } else {
      const GroupId* group = in.groups.data();
      for (const uint32_t row : in.rows) add_term(row, subtotals[*group++]);
    }
    for (size_t group = 0; group < states_.size(); ++group) {
      if (subtotals[group].count == 0) continue;
      Total& total = states_[group];
      total.units.note(Value::of_integer(subtotals[group].bits));
      total.count += subtotals[group].count;
      add(total.sum, subtotals[group].sum);
    }
  }

  void add_exact(const GroupedRows& in, const rows::Vector& vector) {
    const uint8_t scale = vector.form.scale;
    if (!has_few_groups(in))
      return for_each_word(in, vector, [scale](Total& total, int64_t word) {
        total.add(rows::exact_value({word, scale}));
      });
    add_subtotals(
        in, vector, [](int64_t word) { return word; }, [](int64_t) { return 1; },
        [scale](ExactSum& sum, __int128 digits) { sum.add_decimal(digits, scale); });
  }

  // Finite doubles of similar size are integers in the unit of the smallest one, and their sum fits into 128 bits.
  // Returns false, and adds nothing, for other doubles.
  bool add_floats(const GroupedRows& in, const rows::Vector& vector) {
    constexpr int kMostShift = 62;
    constexpr size_t kMostTerms = size_t{1} << (127 - 53 - kMostShift);
    if (!has_few_groups(in) || in.rows.size() > kMostTerms) return false;
    const std::pair<int, int> range = rows::exponent_range({vector.words, in.rows.back() + size_t{1}});
    const int least = range.first;
    if (range.second == kNotFiniteExponent || range.second - least > kMostShift) return false;
    add_subtotals(
        in, vector, [](int64_t bits) { return digits_of(bits); },
        [=](int64_t bits) { return int64_t{1} << std::max(exponent_of(bits) - least, 0); },
        [least](ExactSum& sum, __int128 digits) { sum.add_floats(digits, least - kExponentBias); });
    return true;
  }

  const Aggregation spec_;
  std::vector<Subtotal> subtotals_;
};

struct Moments {
  Total total;
  ExactSum squares;
};

class Variance final : public PerGroup<Moments> {
 public:
  explicit Variance(const Aggregation& aggregation) : argument_(aggregation.argument), kind_(aggregation.kind) {}

  void add(const GroupedRows& in) override {
    const auto add_value = [](Moments& moments, const Value& value) {
      if (moments.total.add(value)) moments.squares.add_square(value);
    };
    const rows::Vector vector = in.slots.vector(argument_);
    if (vector.form.type == rows::WordType::kExact)
      return for_each_word(in, vector, [&](Moments& moments, int64_t word) {
        add_value(moments, rows::exact_value({word, vector.form.scale}));
      });
    if (vector.form.type != rows::WordType::kFloat || !add_floats(in, vector)) for_each_value(in, argument_, add_value);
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
  // The doubles of one group in one batch whose exponents lie close together, as integers in the smallest unit.
  struct Bin {
    __int128 sum = 0, squares = 0;
    uint64_t count = 0;
  };

  // Returns false, and adds nothing, unless the doubles are finite and there are far fewer bins than rows.
  bool add_floats(const GroupedRows& in, const rows::Vector vector) {
    constexpr int kExponentsInBin = 6;
    constexpr size_t kMostTerms = size_t{1} << (127 - 2 * (52 + kExponentsInBin));
    const auto [least, greatest] = rows::exponent_range({vector.words, in.rows.back() + size_t{1}});
    const size_t width = static_cast<size_t>(std::max(greatest - least, 0)) / kExponentsInBin + 1;
    if (greatest == kNotFiniteExponent || 4 * states_.size() * width > in.rows.size() || in.rows.size() > kMostTerms)
      return false;
    bins_.assign(states_.size() * width, {});
    for (size_t i = 0; i < in.rows.size(); ++i) {
      if (vector.has_null_word(in.rows[i])) continue;
      const int64_t bits = vector.words[in.rows[i]];
      const auto shift = static_cast<unsigned>(std::max(exponent_of(bits) - least, 0));
      const int64_t term = digits_of(bits) * (int64_t{1} << shift % kExponentsInBin);
      Bin& bin = bins_[in.groups[i] * width + shift / kExponentsInBin];
      bin = {bin.sum + term, bin.squares + __int128{term} * term, bin.count + 1};
    }
    for (size_t i = 0; i < bins_.size(); ++i) {
      if (bins_[i].count == 0) continue;
      auto& [total, squares] = states_[i / width];
      const int exponent = least + static_cast<int>(i % width) * kExponentsInBin - kExponentBias;
      total.units.note(Value::of_integer(bins_[i].squares != 0 ? 1 : 0));
      total.count += bins_[i].count;
      total.sum.add_floats(bins_[i].sum, exponent);
      squares.add_floats(bins_[i].squares, 2 * exponent);
    }
    return true;
  }

  const rows::Slot argument_;
  const Aggregation::Kind kind_;
  std::vector<Bin> bins_;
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
