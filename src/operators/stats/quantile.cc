// Quantiles from a DDSketch (Masson, Rim and Lee, 2019), which counts values in buckets of bounded relative width.
//
// A bucket is the sign, the exponent and the first six bits of the fraction of a double. Its middle is thus within
// 0.8 % of each of its values, and no logarithm is needed that could differ between machines. There are 64 buckets for
// each power of two, and 2^18 in all. They are never collapsed, so the error bound holds for every quantile.
// A group with few different values counts the values themselves, and its quantiles are exact.
#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <limits>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/check.h"
#include "operators/stats/aggregates.h"
#include "operators/stats/big_number.h"
#include "rows/value/convert.h"

namespace rs::stats {
namespace {
using rows::Value;
constexpr int kBucketShift = 52 - 6;
constexpr int64_t kNanCode = 0x7ff8'0000'0000'0000;
constexpr size_t kBucketsInPart = 2048;
constexpr size_t kMostExactValues = 100;

// The integer that has the order of the double. NaN is the greatest.
int64_t code_of(double real) {
  if (std::isnan(real)) return kNanCode;
  const auto size = std::bit_cast<int64_t>(std::abs(real));
  return real < 0 ? -size : size;
}
double real_of(int64_t code) { return code < 0 ? -std::bit_cast<double>(-code) : std::bit_cast<double>(code); }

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

struct Histogram {
  absl::flat_hash_map<int64_t, uint64_t> counts;  // By code, or by bucket if `has_buckets`.
  uint64_t total = 0;
  int64_t least = kNanCode, greatest = -kNanCode;  // Codes.
  Units units;
  bool has_fractions = false, has_buckets = false;
};
using Buckets = std::vector<std::pair<int64_t, uint64_t>>;
constexpr size_t kBytesPerCount = 2 * sizeof(Buckets::value_type);  // In a hash map that is half full.

Buckets sorted_buckets(const Histogram& histogram) {
  Buckets buckets(histogram.counts.begin(), histogram.counts.end());
  std::sort(buckets.begin(), buckets.end());
  return buckets;
}

// Estimates the value that has `rank` values before it.
double value_at(const Histogram& histogram, const Buckets& buckets, uint64_t rank) {
  RS_CHECK(rank < histogram.total, "the rank is that of a value");
  if (rank == 0) return real_of(histogram.least);
  if (rank == histogram.total - 1) return real_of(histogram.greatest);
  for (const auto& [bucket, count] : buckets) {
    if (rank < count && !histogram.has_buckets) return real_of(bucket);
    if (rank < count)
      return real_of(
          std::clamp(code_of(middle_of(bucket, !histogram.has_fractions)), histogram.least, histogram.greatest));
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
      count_code(histogram, code, 1);
    });
  }

  void write(GroupId group, PartWriter& out) const override {
    const Histogram& histogram = states_[group];
    const Buckets buckets = sorted_buckets(histogram);
    for (size_t begin = 0; begin < buckets.size(); begin += kBucketsInPart) {
      const size_t end = std::min(buckets.size(), begin + kBucketsInPart);
      std::string* const part = out.part();
      histogram.units.write(part);
      part->push_back(static_cast<char>(histogram.has_fractions + 2 * histogram.has_buckets));
      put_fixed(part, histogram.least);
      put_fixed(part, histogram.greatest);
      put_varint(part, end - begin);
      for (size_t i = begin; i < end; ++i) {
        const int64_t previous = i > begin && histogram.has_buckets ? buckets[i - 1].first : 0;
        put_varint(part, zigzag(buckets[i].first - previous));
        put_varint(part, buckets[i].second);
      }
    }
  }

  bool merge(GroupId group, ByteReader& in) override {
    Histogram& histogram = states_[group];
    if (!histogram.units.merge(in)) return false;
    const auto flags = in.fixed<uint8_t>();
    const bool has_buckets = (flags & 2) != 0;
    histogram.has_fractions |= (flags & 1) != 0;
    if (has_buckets && !histogram.has_buckets) make_buckets(histogram);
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
      if (has_buckets)
        count(histogram, static_cast<int64_t>(key), values);
      else
        count_code(histogram, static_cast<int64_t>(key), values);
    }
    return in.ok();
  }

  std::optional<Value> result(GroupId group, rows::Arena*) const override {
    const Histogram& histogram = states_[group];
    if (histogram.total == 0) return Value();
    return histogram.units.apply(spec_.kind == Aggregation::Kind::kQuantile ? discrete(histogram)
                                                                            : continuous(histogram));
  }

 private:
  void count(Histogram& histogram, int64_t key, uint64_t values) {
    uint64_t& count = histogram.counts[key];
    if (count == 0) heap_bytes_ += kBytesPerCount;
    count += values;
    histogram.total += values;
  }

  void count_code(Histogram& histogram, int64_t code, uint64_t values) {
    if (histogram.has_buckets) return count(histogram, bucket_of(code), values);
    count(histogram, code, values);
    if (histogram.counts.size() > kMostExactValues) make_buckets(histogram);
  }

  void make_buckets(Histogram& histogram) {
    RS_CHECK(!histogram.has_buckets, "the keys are still codes");
    histogram.has_buckets = true;
    histogram.total = 0;
    heap_bytes_ -= histogram.counts.size() * kBytesPerCount;
    for (const auto& [code, values] : std::exchange(histogram.counts, {})) count(histogram, bucket_of(code), values);
  }

  // The least value that is not exceeded by the given fraction of all values.
  Value discrete(const Histogram& histogram) const {
    const unsigned __int128 scaled = static_cast<unsigned __int128>(histogram.total) * spec_.fraction;
    const auto rank = static_cast<uint64_t>(scaled == 0 ? 0 : (scaled - 1) / Aggregation::kWhole);
    const double real = value_at(histogram, sorted_buckets(histogram), rank);
    if (histogram.has_fractions || !(std::abs(real) <= 0x1p53)) return Value::of_float(real);
    return Value::of_integer(static_cast<int64_t>(real));
  }

  Value continuous(const Histogram& histogram) const {
    const unsigned __int128 scaled = static_cast<unsigned __int128>(histogram.total - 1) * spec_.fraction;
    const auto rank = static_cast<uint64_t>(scaled / Aggregation::kWhole);
    const double weight = static_cast<double>(scaled % Aggregation::kWhole) / Aggregation::kWhole;
    const Buckets buckets = sorted_buckets(histogram);
    const double low = value_at(histogram, buckets, rank);
    const double high = weight == 0 ? low : value_at(histogram, buckets, rank + 1);
    return Value::of_float(low == high ? low : low * (1 - weight) + high * weight);
  }

  const Aggregation spec_;
};
}  // namespace

std::unique_ptr<Aggregate> make_quantile(const Aggregation& aggregation) {
  return std::make_unique<Quantile>(aggregation);
}
}  // namespace rs::stats
