// Parts of aggregates from which values can be removed again. Window functions and weighted rows need these.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "operators/stats/exact_sum.h"
#include "operators/stats/specs.h"

namespace rs::stats {
// The counterpart of Units from which values can leave.
class UnitCounts {
 public:
  // Returns the value as a number, or null if it is neither a number nor a duration.
  rows::Value count(const rows::Value& value, int64_t times);
  std::optional<rows::Value> apply(const rows::Value& number) const;
  void write(std::string* out) const;
  void read(ByteReader& in);

 private:
  uint64_t durations_ = 0, numbers_ = 0;
};

// A sum, a mean, a variance or a standard deviation. Exact sums can subtract a term without error, but would keep its
// scale, and that it was a float or infinite. Each such class of terms therefore has a sum of its own, which is dropped
// with its last term.
class RemovableSum {
 public:
  explicit RemovableSum(Aggregation::Kind kind) : kind_(kind) {}

  // Removes the value if `times` is negative. Returns false if it cannot have been added so often.
  bool add(const rows::Value& value, int64_t times);
  std::optional<rows::Value> result() const;  // See Aggregate::result().
  size_t heap_bytes() const { return classes_.capacity() * sizeof(Terms); }
  void write(std::string* out) const;
  bool read(ByteReader& in);  // Replaces the state. Returns false if the bytes are malformed.

 private:
  struct Terms {
    uint8_t id = 0;
    uint64_t count = 0;
    ExactSum sum = {}, squares = {}, removed_squares = {};

    void write(std::string* out) const;
    bool merge(ByteReader& in);
  };

  bool has_squares() const { return kind_ >= Aggregation::Kind::kStddev; }
  std::optional<rows::Value> result_of(const Terms& terms) const;
  std::optional<rows::Value> spread_of(const Terms& terms) const;

  const Aggregation::Kind kind_;
  UnitCounts units_;
  std::vector<Terms> classes_;
};

// `value_at` returns the value that has so many of the `total` values before it. The fraction is in parts of
// Aggregation::kWhole.
rows::Value exact_quantile(bool is_discrete, int64_t fraction, uint64_t total,
                           const std::function<double(uint64_t)>& value_at);
}  // namespace rs::stats
