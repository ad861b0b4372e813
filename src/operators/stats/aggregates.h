// The aggregates of `stats`.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>

#include "operators/stats/accumulator.h"
#include "operators/stats/specs.h"

namespace rs::stats {
std::unique_ptr<Aggregate> make_aggregate(const Aggregation& aggregation);

// Each serves some kinds of aggregation for make_aggregate().
std::unique_ptr<Aggregate> make_count(const Aggregation& aggregation);
std::unique_ptr<Aggregate> make_sum(const Aggregation& aggregation);
std::unique_ptr<Aggregate> make_variance(const Aggregation& aggregation);
std::unique_ptr<Aggregate> make_extreme(const Aggregation& aggregation);
std::unique_ptr<Aggregate> make_exact_distinct(const Aggregation& aggregation);
std::unique_ptr<Aggregate> make_approximate_distinct(const Aggregation& aggregation);
std::unique_ptr<Aggregate> make_quantile(const Aggregation& aggregation);
std::unique_ptr<Aggregate> make_ordered_values(const Aggregation& aggregation);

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
