// Parts of aggregates from which values can be removed again. Window functions and weighted rows need these.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "operators/aggregate/stats/exact_sum.h"
#include "operators/aggregate/stats/specs.h"
#include "rows/value/convert.h"

namespace rs::stats {
// The counterpart of Units from which values can leave.
class UnitCounts {
 public:
  // Returns the value as a number, or null if it is neither a number nor a duration.
  rows::Value count(const rows::Value& value, int64_t times);
  std::optional<rows::Value> apply(const rows::Value& number) const;
  bool has_durations() const { return durations_ > 0; }
  bool has_numbers() const { return numbers_ > 0; }
  void write(std::string* out) const;
  void read(ByteReader& in);

 private:
  uint64_t durations_ = 0, numbers_ = 0;
};

// It has the interface of RemovableSum.
class RemovableCount {
 public:
  explicit RemovableCount(Aggregation::Kind kind) : kind_(kind) {}

  bool add(const rows::Value& value, int64_t times) {
    using enum Aggregation::Kind;
    if (kind_ == kCountRows || (kind_ == kCountIf ? value.is_true() : !rows::is_missing(value)))
      count_ += static_cast<uint64_t>(times);
    return static_cast<int64_t>(count_) >= 0;
  }
  std::optional<rows::Value> result() const { return rows::Value::of_integer(static_cast<int64_t>(count_)); }
  static size_t heap_bytes() { return 0; }
  void write(std::string* out) const { put_varint(out, count_); }
  bool read(ByteReader& in) {
    count_ = in.varint();
    return in.ok();
  }

 private:
  const Aggregation::Kind kind_;
  uint64_t count_ = 0;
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
  // Two states with equal signatures give equal results as long as both get the same values, and none is removed.
  void write_signature(std::string* out) const;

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

  const Aggregation::Kind kind_;
  UnitCounts units_;
  std::vector<Terms> classes_;
};
}  // namespace rs::stats
