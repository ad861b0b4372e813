// Quantiles from a DDSketch (Masson, Rim and Lee, 2019), which counts values in buckets of bounded relative width.
//
// A bucket is the sign, the exponent and the first six bits of the fraction of a double. Its middle is thus within
// 0.8 % of each of its values, and no logarithm is needed that could differ between machines. There are 64 buckets for
// each power of two, and 2^18 in all. They are never collapsed, so the error bound holds for every quantile.
// A group with few different values counts the values themselves, and its quantiles are exact.
#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>
#include <vector>

#include "base/check.h"
#include "operators/aggregate/stats/aggregates.h"
#include "operators/aggregate/stats/big_number.h"
#include "rows/value/convert.h"

namespace rs::stats {
namespace {
using rows::Value;
constexpr int kBucketShift = 52 - 6;
constexpr size_t kBucketsInPart = 2048;
constexpr size_t kMostExactValues = 100;

// Zero has the bucket 0 to itself.
constexpr int64_t bucket_of(int64_t code) {
  if (code == 0) return 0;
  return code < 0 ? -(-code >> kBucketShift) - 1 : (code >> kBucketShift) + 1;
}

// More digits would only suggest a precision that the estimate does not have.
double with_four_digits(double real) {
  char text[32];
  const char* const end = std::to_chars(text, text + sizeof text, real, std::chars_format::scientific, 3).ptr;
  std::from_chars(text, end, real);  // It leaves `real` unchanged beyond the range of a double.
  return real;
}

double middle_of(int64_t bucket, bool of_integers) {
  if (bucket <= 0) return bucket == 0 ? 0 : -middle_of(-bucket, of_integers);
  const double low = real_of((bucket - 1) << kBucketShift);
  if (!std::isfinite(low)) return low;
  const double half = real_of((2 * bucket - 1) << (kBucketShift - 1)) - low;
  if (of_integers) return half < 1 ? low : low + half - 1;
  return with_four_digits(low + half);
}

struct Tally {
  int64_t key = 0;  // A code, or a bucket.
  uint64_t count = 0;
};

// Counts values by code, and by bucket once there are too many codes. A key that is not found among the sorted tallies
// is appended, and waits for the next compact(). That is faster than a hash map for the many groups with few values.
class Tallies {
 public:
  void add_code(int64_t code, uint64_t count) { add(has_buckets_ ? bucket_of(code) : code, count); }
  void add_bucket(int64_t bucket, uint64_t count) {
    if (!has_buckets_) make_buckets();
    add(bucket, count);
  }
  // Its tallies are ascending, and depend only on the values.
  Tallies compacted() const {
    Tallies copy = *this;
    copy.compact();
    return copy;
  }
  const std::vector<Tally>& all() const { return tallies_; }
  bool has_buckets() const { return has_buckets_; }
  size_t bytes() const { return tallies_.capacity() * sizeof(Tally); }

 private:
  void add(int64_t key, uint64_t count) {
    if (sorted_ > 0) {
      Tally* at = tallies_.data();
      // Unlike std::lower_bound, this search has no branch that depends on the data.
      for (size_t size = sorted_; size > 1; size -= size / 2) at += at[size / 2].key <= key ? size / 2 : 0;
      if (at->key == key) {
        at->count += count;
        return;
      }
    }
    tallies_.push_back({key, count});
    if (tallies_.size() >= 2 * size_t{sorted_} + kFewestUnsorted) compact();
  }

  void compact() {
    const auto unsorted = tallies_.begin() + sorted_;
    const auto by_key = [](const Tally& a, const Tally& b) { return a.key < b.key; };
    std::sort(unsorted, tallies_.end(), by_key);
    std::inplace_merge(tallies_.begin(), unsorted, tallies_.end(), by_key);
    join_equal_keys();
    if (!has_buckets_ && sorted_ > kMostExactValues) make_buckets();
  }

  // Buckets have the order of their codes, so what was sorted stays sorted.
  void make_buckets() {
    RS_CHECK(!has_buckets_, "the keys are still codes");
    has_buckets_ = true;
    for (Tally& tally : tallies_) tally.key = bucket_of(tally.key);
    compact();
  }

  void join_equal_keys() {
    sorted_ = 0;
    for (const Tally& tally : tallies_) {
      if (sorted_ > 0 && tallies_[sorted_ - 1].key == tally.key)
        tallies_[sorted_ - 1].count += tally.count;
      else
        tallies_[sorted_++] = tally;
    }
    tallies_.resize(sorted_);
  }

  static constexpr size_t kFewestUnsorted = 128;
  std::vector<Tally> tallies_;
  uint32_t sorted_ = 0;  // So many leading tallies are ascending.
  bool has_buckets_ = false;
};

struct Histogram {
  Tallies tallies;
  uint64_t total = 0;
  int64_t least = kNanCode, greatest = -kNanCode;  // Codes.
  Units units;
  bool has_fractions = false;
};

// Estimates the value that has `rank` values before it.
double value_at(const Histogram& histogram, const Tallies& compacted, uint64_t rank) {
  RS_CHECK(rank < histogram.total, "the rank is that of a value");
  if (rank == 0) return real_of(histogram.least);
  if (rank == histogram.total - 1) return real_of(histogram.greatest);
  for (const auto& [key, count] : compacted.all()) {
    if (rank < count && !compacted.has_buckets()) return real_of(key);
    if (rank < count)
      return real_of(
          std::clamp(code_of(middle_of(key, !histogram.has_fractions)), histogram.least, histogram.greatest));
    rank -= count;
  }
  RS_CHECK(false, "the buckets add up to the total");
}

class Quantile final : public PerGroup<Histogram> {
 public:
  explicit Quantile(const Aggregation& aggregation) : spec_(aggregation) {
    RS_CHECK(spec_.fraction <= Aggregation::kWhole, "a quantile lies between 0 and 1");
  }

  void add(const GroupedRows& in) override {
    for_each_value(in, spec_.argument, [this](Histogram& histogram, const Value& value) {
      if (!histogram.units.note(value)) return;
      const bool is_whole = value.type == rows::Type::kInteger || value.type == rows::Type::kDuration;
      const double real = is_whole ? static_cast<double>(value.integer) : rows::to_double(value);
      const int64_t code = code_of(real);
      histogram.has_fractions |= !is_whole && real != std::floor(real);
      histogram.least = std::min(histogram.least, code);
      histogram.greatest = std::max(histogram.greatest, code);
      ++histogram.total;
      heap_bytes_ -= histogram.tallies.bytes();
      histogram.tallies.add_code(code, 1);
      heap_bytes_ += histogram.tallies.bytes();
    });
  }

  void write(GroupId group, PartWriter& out) const override {
    const Histogram& histogram = states_[group];
    const Tallies compacted = histogram.tallies.compacted();
    const std::vector<Tally>& buckets = compacted.all();
    for (size_t begin = 0; begin < buckets.size(); begin += kBucketsInPart) {
      const size_t end = std::min(buckets.size(), begin + kBucketsInPart);
      std::string* const part = out.part();
      histogram.units.write(part);
      part->push_back(static_cast<char>(histogram.has_fractions + 2 * compacted.has_buckets()));
      put_fixed(part, histogram.least);
      put_fixed(part, histogram.greatest);
      put_varint(part, end - begin);
      for (size_t i = begin; i < end; ++i) {
        const int64_t previous = i > begin && compacted.has_buckets() ? buckets[i - 1].key : 0;
        put_varint(part, zigzag(buckets[i].key - previous));
        put_varint(part, buckets[i].count);
      }
    }
  }

  bool merge(GroupId group, ByteReader& in) override {
    Histogram& histogram = states_[group];
    if (!histogram.units.merge(in)) return false;
    const auto flags = in.fixed<uint8_t>();
    const bool has_buckets = (flags & 2) != 0;
    histogram.has_fractions |= (flags & 1) != 0;
    const auto least = in.fixed<int64_t>(), greatest = in.fixed<int64_t>();
    const uint64_t buckets = in.varint();
    if (least < -kNanCode || least > greatest || greatest > kNanCode || buckets > kBucketsInPart) return false;
    histogram.least = std::min(histogram.least, least);
    histogram.greatest = std::max(histogram.greatest, greatest);
    const int64_t first = has_buckets ? bucket_of(least) : least, last = has_buckets ? bucket_of(greatest) : greatest;
    __int128 key = 0;
    for (uint64_t i = 0; i < buckets; ++i) {
      key = (has_buckets ? key : 0) + unzigzag(in.varint());
      const uint64_t values = in.varint();
      if (key < first || key > last) return false;
      if (values == 0 || values > std::numeric_limits<uint64_t>::max() - histogram.total) return false;
      histogram.total += values;
      heap_bytes_ -= histogram.tallies.bytes();
      if (has_buckets)
        histogram.tallies.add_bucket(static_cast<int64_t>(key), values);
      else
        histogram.tallies.add_code(static_cast<int64_t>(key), values);
      heap_bytes_ += histogram.tallies.bytes();
    }
    return in.ok();
  }

  std::optional<Value> result(GroupId group, rows::Arena*) const override {
    const Histogram& histogram = states_[group];
    if (histogram.total == 0) return Value();
    const Tallies compacted = histogram.tallies.compacted();
    const auto estimate = [&](uint64_t rank) { return value_at(histogram, compacted, rank); };
    const Value number = quantile_result(spec_.kind, spec_.fraction, histogram.total, std::cref(estimate));
    return histogram.units.apply(histogram.has_fractions ? Value::of_float(rows::to_double(number)) : number);
  }

 private:
  const Aggregation spec_;
};
}  // namespace

// The discrete quantile is the least value that is not exceeded by the given fraction of all values.
Value quantile_result(Aggregation::Kind kind, int64_t fraction, uint64_t total,
                      const std::function<double(uint64_t)>& value_at) {
  RS_CHECK(total > 0, "a quantile has values");
  const bool is_discrete = kind == Aggregation::Kind::kQuantile;
  const __int128 scaled = static_cast<__int128>(is_discrete ? total : total - 1) * fraction;
  if (is_discrete) {
    const double real = value_at(static_cast<uint64_t>(scaled == 0 ? 0 : (scaled - 1) / Aggregation::kWhole));
    const bool is_whole = real == std::floor(real) && std::abs(real) <= 0x1p53;
    return is_whole ? Value::of_integer(static_cast<int64_t>(real)) : Value::of_float(real);
  }
  const auto rank = static_cast<uint64_t>(scaled / Aggregation::kWhole);
  const double weight = static_cast<double>(scaled % Aggregation::kWhole) / Aggregation::kWhole;
  const double low = value_at(rank), high = weight == 0 ? low : value_at(rank + 1);
  return Value::of_float(low == high ? low : low * (1 - weight) + high * weight);
}

std::unique_ptr<Aggregate> make_quantile(const Aggregation& aggregation) {
  return std::make_unique<Quantile>(aggregation);
}
}  // namespace rs::stats
