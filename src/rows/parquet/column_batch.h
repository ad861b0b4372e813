// The values of one Parquet column, between their pages and their rows.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace rs::codecs {
// Consecutive entries of a column. Each has two levels, and only those that are fully defined have a value.
struct ColumnBatch {
  std::vector<int16_t> definitions, repetitions;
  std::vector<int64_t> integers;  // Booleans and integers. For the other types but floats: where each ends in `bytes`.
  std::vector<double> reals;
  std::string bytes;

  std::string_view bytes_at(size_t value) const {
    const int64_t begin = value == 0 ? 0 : integers[value - 1];
    return std::string_view(bytes).substr(static_cast<size_t>(begin), static_cast<size_t>(integers[value] - begin));
  }
  void add_bytes(std::string_view value) { integers.push_back(static_cast<int64_t>(bytes.append(value).size())); }
  void clear() {
    definitions.clear();
    repetitions.clear();
    integers.clear();
    reals.clear();
    bytes.clear();
  }
};
}  // namespace rs::codecs
