// Covariances and higher central moments, from which SQL makes corr, regr_*, skewness and kurtosis. The sums of powers
// are exact, so values far from zero lose no digits, and the order of the rows does not matter.
#pragma once
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "operators/aggregate/stats/accumulator.h"
#include "operators/aggregate/stats/big_number.h"
#include "operators/aggregate/stats/specs.h"
#include "rows/value/value.h"

namespace rs::stats {
// It has the interface of RemovableSum. Values count as doubles, and a covariance takes arrays of two.
class PowerSums {
 public:
  explicit PowerSums(Aggregation::Kind kind) : kind_(kind) {}

  bool add(const rows::Value& value, int64_t times);
  void merge(const PowerSums& other);
  bool is_empty() const { return count_ == 0; }
  std::optional<rows::Value> result() const;  // That of a population. It is NaN if a value is no finite number.
  static size_t heap_bytes() { return 384; }  // An estimate.
  void write(std::string* out) const;
  bool read(ByteReader& in);

 private:
  Aggregation::Kind kind_;
  uint64_t count_ = 0, not_finite_ = 0;
  std::array<BigNumber, 4> sums_;  // Of x, y and x * y for a covariance, and otherwise of the powers of x.
};

std::unique_ptr<Aggregate> make_moment(const Aggregation& aggregation);
}  // namespace rs::stats
