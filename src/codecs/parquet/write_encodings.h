// The encodings of levels and of dictionaries in the pages that are written.
#pragma once
#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/hash/hash.h"
#include "absl/strings/string_view.h"
#include "base/bytes.h"
#include "base/check.h"
#include "rows/parquet/column_batch.h"

namespace rs::codecs {
// Appends numbers of `width` bits, lowest bit first, and zeros up to a multiple of eight numbers.
template <class Number>
void put_packed_bits(std::span<const Number> numbers, size_t width, std::string* out) {
  RS_CHECK(width >= 1 && width <= 32, "a level or an index has at most 32 bits");
  const size_t begin = out->size(), end = begin + (numbers.size() + 7) / 8 * width;
  out->resize(end + sizeof(uint64_t));
  char* to = out->data() + begin;
  uint64_t pending = 0;
  size_t bits = 0;
  for (const Number number : numbers) {
    pending |= static_cast<uint64_t>(number) << bits;
    std::memcpy(to, &pending, sizeof pending);
    bits += width;
    to += bits / 8;
    pending >>= bits / 8 * 8;
    bits %= 8;
  }
  out->resize(end);
}

// Appends the hybrid of run lengths and packed bits that Parquet calls RLE.
template <class Number>
void put_hybrid_runs(std::span<const Number> numbers, size_t width, std::string* out) {
  constexpr size_t kShortestRun = 16, kMostPacked = 504;  // The header of so many packed numbers has one byte.
  const auto run_at = [&](size_t begin) {
    size_t end = begin + 1;
    while (end < numbers.size() && numbers[end] == numbers[begin]) ++end;
    return end - begin;
  };
  while (!numbers.empty()) {
    size_t count = run_at(0);
    if (count >= kShortestRun) {
      put_varint(out, count << 1);
      for (size_t bit = 0; bit < width; bit += 8) out->push_back(static_cast<char>(numbers[0] >> bit));
    } else {
      for (count = 8; count < std::min(numbers.size(), kMostPacked) && run_at(count) < kShortestRun;) count += 8;
      put_varint(out, count / 8 << 1 | 1);
      count = std::min(count, numbers.size());
      put_packed_bits(numbers.first(count), width, out);
    }
    numbers = numbers.subspan(count);
  }
}

// Numbers the distinct values of a column in the order of their first use. A dictionary has either integers or bytes.
class WrittenDictionary {
 public:
  template <class Value>
  uint32_t index_of(Value value) {
    if (4 * size() >= slots_.size()) grow<Value>();
    uint32_t& slot = slot_of(value);
    if (slot == 0) {
      add(value);
      slot = static_cast<uint32_t>(size());
    }
    return slot - 1;
  }
  size_t size() const { return values_.integers.size(); }
  const ColumnBatch& values() const { return values_; }

 private:
  static size_t hash_of(int64_t value) { return absl::Hash<int64_t>()(value); }
  static size_t hash_of(std::string_view value) {
    return absl::Hash<absl::string_view>()({value.data(), value.size()});
  }
  void add(int64_t value) { values_.integers.push_back(value); }
  void add(std::string_view value) { values_.add_bytes(value); }

  template <class Value>
  Value at(size_t index) const {
    if constexpr (std::is_integral_v<Value>) {
      return values_.integers[index];
    } else {
      return values_.bytes_at(index);
    }
  }

  template <class Value>
  uint32_t& slot_of(Value value) {
    for (size_t place = hash_of(value);; ++place) {
      uint32_t& slot = slots_[place & (slots_.size() - 1)];
      if (slot == 0 || at<Value>(slot - 1) == value) return slot;
    }
  }

  template <class Value>
  void grow() {
    slots_.assign(std::max<size_t>(16, 2 * slots_.size()), 0);
    for (uint32_t index = 0; index < size(); ++index) slot_of(at<Value>(index)) = index + 1;
  }

  ColumnBatch values_;
  std::vector<uint32_t> slots_;  // A hash table. Each slot holds an index plus one, or 0 if it is free.
};
}  // namespace rs::codecs
