#include "codecs/parquet/write_statistics.h"

#include <algorithm>
#include <cmath>
#include <cstring>

namespace rs::codecs {
template <class Number>
void ChunkStatistics::add_numbers(const ColumnBatch& values) {
  const auto number_at = [](const void* bytes) {
    Number number;
    std::memcpy(&number, bytes, sizeof number);
    return number;
  };
  Number least = has_values_ ? number_at(least_.data()) : number_at(values.integers.data());
  Number greatest = has_values_ ? number_at(greatest_.data()) : least;
  for (const int64_t bits : values.integers) {
    const Number number = number_at(&bits);
    least = std::min(least, number);
    greatest = std::max(greatest, number);
    if (std::isnan(number)) has_nan_ = true;
  }
  least_.clear();
  greatest_.clear();
  // The two zeros of a float compare as equal, so a bound must include both.
  put_fixed(&least_, least == 0 ? static_cast<Number>(-0.0) : least);
  put_fixed(&greatest_, greatest == 0 ? Number{0} : greatest);
}

void ChunkStatistics::add_bytes(const ColumnBatch& values) {
  const int sign_bit = leaf_->logical == Logical::kDecimal ? 0x80 : 0;
  const auto is_less = [sign_bit](std::string_view a, std::string_view b) {
    if (a.empty() || b.empty() || a[0] == b[0]) return a < b;
    return static_cast<uint8_t>(a[0] ^ sign_bit) < static_cast<uint8_t>(b[0] ^ sign_bit);
  };
  if (!has_values_) least_ = greatest_ = values.bytes_at(0);
  for (size_t i = 0; i < values.integers.size(); ++i) {
    const std::string_view value = values.bytes_at(i);
    if (is_less(value, least_)) least_ = value;
    if (is_less(greatest_, value)) greatest_ = value;
  }
}

void ChunkStatistics::add(const ColumnBatch& values) {
  RS_CHECK(values.reals.empty(), "floats come as their bits");
  if (values.integers.empty()) return;
  if (leaf_->physical == Physical::kBoolean) add_numbers<uint8_t>(values);
  if (leaf_->physical == Physical::kInt32)
    leaf_->is_unsigned ? add_numbers<uint32_t>(values) : add_numbers<int32_t>(values);
  if (leaf_->physical == Physical::kInt64)
    leaf_->is_unsigned ? add_numbers<uint64_t>(values) : add_numbers<int64_t>(values);
  if (leaf_->physical == Physical::kFloat) add_numbers<float>(values);
  if (leaf_->physical == Physical::kDouble) add_numbers<double>(values);
  if (leaf_->physical >= Physical::kBytes) add_bytes(values);
  has_values_ = true;
}

// Readers disagree about the order of NaN, so a chunk that has one gets no bounds. Intervals have no order.
ThriftStruct ChunkStatistics::encoded(int64_t nulls) const {
  constexpr size_t kLongestBound = 1024;
  RS_CHECK(nulls > 0 || has_values_, "a chunk has an entry");
  ThriftStruct statistics = ThriftStruct().int64(3, nulls);
  const bool has_order = !has_nan_ && leaf_->logical != Logical::kInterval;
  if (has_values_ && has_order && std::max(least_.size(), greatest_.size()) <= kLongestBound)
    statistics.binary(5, greatest_).binary(6, least_).boolean(7, true).boolean(8, true);
  if (!has_nan_ && (leaf_->physical == Physical::kFloat || leaf_->physical == Physical::kDouble))
    statistics.int64(9, 0);  // This count of NaN tells readers that the maximum leaves none out.
  return statistics;
}
}  // namespace rs::codecs
