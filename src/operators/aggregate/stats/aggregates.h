// The accumulators of groups and windows, and the parts that those of frames and weighted rows share with them.
#pragma once
#include <bit>
#include <cmath>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "operators/aggregate/stats/accumulator.h"
#include "operators/aggregate/stats/exact_sum.h"
#include "operators/aggregate/stats/specs.h"

namespace rs::stats {
// See AggregateMethod::for_groups.
std::unique_ptr<Aggregate> make_count(const Aggregation& aggregation);
std::unique_ptr<Aggregate> make_sum(const Aggregation& aggregation);
std::unique_ptr<Aggregate> make_variance(const Aggregation& aggregation);
std::unique_ptr<Aggregate> make_extreme(const Aggregation& aggregation);
std::unique_ptr<Aggregate> make_exact_distinct(const Aggregation& aggregation);
std::unique_ptr<Aggregate> make_approximate_distinct(const Aggregation& aggregation);
std::unique_ptr<Aggregate> make_quantile(const Aggregation& aggregation);
std::unique_ptr<Aggregate> make_exact_quantile(const Aggregation& aggregation);
std::unique_ptr<Aggregate> make_ordered_values(const Aggregation& aggregation);

// A sum or a mean of `count` terms, which is not 0.
rows::Value sum_result(Aggregation::Kind kind, const ExactSum& sum, uint64_t count);
// A variance or a standard deviation. The sum of the squares is `squares` / 10^`scale`.
rows::Value spread_result(Aggregation::Kind kind, const ExactSum& sum, const BigNumber& squares, int scale,
                          uint64_t count);
// True if there are enough values for spread_result().
bool has_spread(Aggregation::Kind kind, uint64_t count);

// `value_at` returns the value that has so many of the `total` values before it. The fraction is in parts of
// Aggregation::kWhole.
rows::Value quantile_result(Aggregation::Kind kind, int64_t fraction, uint64_t total,
                            const std::function<double(uint64_t)>& value_at);
// Returns how many of `count` sorted values come before the result of an exact quantile. The count is not 0.
uint64_t rank_of_quantile(const Aggregation& aggregation, uint64_t count);
// Appends the bytes by which exact quantiles order a value, whose packed form is `cell`. They end with that cell, and
// none is a prefix of another.
void put_quantile_rank(const rows::Value& value, std::string_view cell, std::string* rank);
// The integer that has the order of the double. NaN is the greatest.
constexpr int64_t kNanCode = 0x7ff8'0000'0000'0000;
inline int64_t code_of(double real) {
  if (std::isnan(real)) return kNanCode;
  const int64_t if_negative = std::bit_cast<int64_t>(real) >> 63;
  return (std::bit_cast<int64_t>(std::abs(real)) ^ if_negative) - if_negative;
}
// The integer that has the order of the value for which the word stands.
inline int64_t code_of_word(const rows::Vector& vector, int64_t word) {
  return vector.has_doubles() ? code_of(std::bit_cast<double>(word)) : word;
}
inline double real_of(int64_t code) { return code < 0 ? -std::bit_cast<double>(-code) : std::bit_cast<double>(code); }

// The result of list or string_agg. `typed_at` returns each of the `count` values as rows::put_typed() has written it.
rows::Value list_result(Aggregation::Kind kind, std::string_view separator, size_t count,
                        const std::function<std::string_view(size_t)>& typed_at, rows::Arena* arena);
constexpr size_t kListBytes = size_t{1} << 20;  // A list ends with the value that reaches this size.

// The value that min and max would return for this one. It is null if they skip it.
rows::Value extreme_candidate(const rows::Value& value);
// Appends what breaks ties to an order key. With `has_order`, that is the key of another value, as in arg_min.
void end_extreme_rank(const rows::Value& value, bool has_order, std::string* rank);

// Arithmetic treats a duration as its microseconds. This records which of the two kinds of value a group has had.
class Units {
 public:
  // Returns false for a value that is neither a number nor a duration.
  bool note(const rows::Value& value) {
    switch (value.type) {
      case rows::Type::kInteger:
        bits_ |= value.integer != 0 ? kNumbers : 0;
        return true;
      case rows::Type::kDecimal:
        bits_ |= value.mantissa != 0 ? kNumbers : 0;
        return true;
      case rows::Type::kFloat:
        bits_ |= value.real != 0 ? kNumbers : 0;
        return true;
      case rows::Type::kDuration:
        bits_ |= kDurations;
        return true;
      default:
        return false;
    }
  }
  void write(std::string* out) const { out->push_back(static_cast<char>(bits_)); }
  char* write(char* to) const { return std::fill_n(to, 1, static_cast<char>(bits_)); }
  bool merge(ByteReader& in) {
    bits_ |= in.fixed<uint8_t>();
    return bits_ <= (kNumbers | kDurations);
  }
  // Turns a result into a duration if the values were durations. See Aggregate::result().
  std::optional<rows::Value> apply(const rows::Value& number) const;

 private:
  static constexpr uint8_t kNumbers = 1, kDurations = 2;  // Zero goes with both.
  uint8_t bits_ = 0;
};
}  // namespace rs::stats
