// Seeded columns in each form of a Vector, for tests that compare a result with that of the same values.
#pragma once
#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <limits>
#include <numeric>
#include <random>
#include <string_view>
#include <vector>

#include "rows/value/times.h"
#include "rows/vector/vector.h"

namespace rs::rows {
template <class Range>
auto random_element(const Range& range, std::mt19937_64& random) {
  return std::data(range)[random() % std::size(range)];
}

class RandomColumn {
 public:
  // The type kNone gives texts. The column keeps its type, but changes its spelling and dictionary from time to time.
  RandomColumn(WordType type, uint64_t seed) : random_(seed), form_{type} {
    constexpr uint8_t kScales[] = {0, 0, 0, 1, 2, 2, 9, 18};
    if (type == WordType::kExact) form_.scale = random_element(kScales, random_);
  }

  // The result is valid until the next call.
  Vector next(size_t rows) {
    if (pool_.empty() || random_() % 4 == 0) renew();
    const bool has_nulls = random_() % 2 == 0;
    words_.resize(rows);
    nulls_.resize(rows);
    codes_.resize(rows);
    for (size_t row = 0; row < rows; ++row) {
      nulls_[row] = has_nulls && random_() % 5 == 0 ? 1 : 0;
      const size_t code = random_() % pool_.size();
      words_[row] = pool_[code];
      codes_[row] = static_cast<uint32_t>(nulls_[row] != 0 ? pool_.size() : code);
    }
    const Vector coded{.dictionary = &dictionary_, .codes = codes_.data()};
    if (form_.type == WordType::kNone) return coded;
    Vector vector = random_() % 3 == 0 ? coded : Vector();
    vector.form = form_;
    vector.words = words_.data();
    vector.nulls = has_nulls ? nulls_.data() : nullptr;
    return vector;
  }

 private:
  static char* spell_whole(int64_t word, char* to) { return std::to_chars(to, to + kMostSpelledBytes, word).ptr; }
  static char* spell_double(int64_t word, char* to) {
    return std::to_chars(to, to + kMostSpelledBytes, std::bit_cast<double>(word), std::chars_format::scientific).ptr;
  }
  static char* spell_without_zone(int64_t word, char* to) { return print_time(word, to) - 1; }
  static char* spell_only_day(int64_t word, char* to) { return std::find(to, print_time(word, to), 'T'); }

  void renew() {
    constexpr Speller kTimeSpellers[] = {print_time, spell_without_zone, spell_only_day};
    if (form_.type == WordType::kExact && form_.scale == 0) form_.spell = random_() % 2 == 0 ? spell_whole : nullptr;
    if (form_.type == WordType::kShortestDecimal) form_.spell = spell_double;
    if (form_.type == WordType::kTimeText) form_.spell = random_element(kTimeSpellers, random_);
    const bool has_edges = random_() % 3 == 0;
    pool_.resize(1 + random_() % (random_() % 4 == 0 ? 900 : 12));
    for (int64_t& word : pool_) word = random_word(has_edges && random_() % 3 == 0);
    dictionary_.reset(pool_.size() + 1);
    dictionary_.values.back() = Value();
    constexpr std::string_view kTexts[] = {
        "", "a", "NA", "7", "1.50", "2026-03-01", "a\tb", "true", "a longer text of words"};
    for (size_t code = 0; code < pool_.size(); ++code) {
      if (form_.type == WordType::kNone)
        dictionary_.values[code] = Value::of_text(random_element(kTexts, random_));
      else
        set_from_word(form_, pool_[code], &dictionary_.texts, &dictionary_.values[code]);
    }
  }

  int64_t random_word(bool is_edge) {
    const Vector vector{.form = form_};
    if (form_.type == WordType::kBoolean) return static_cast<int64_t>(random_() % 2);
    if (vector.has_doubles()) return std::bit_cast<int64_t>(random_double(is_edge));
    if (vector.has_times()) return floor_to(random_time(is_edge), form_.spell == spell_only_day ? kDayMicros : 1);
    if (!is_edge) return random_() % 2 == 0 ? small_number(3) : small_number(5000);
    constexpr int kBits[] = {30, 31, 32, 48, 49, 51, 53, 60, 61, 62, 63};
    const uint64_t size = (uint64_t{1} << random_element(kBits, random_)) + static_cast<uint64_t>(small_number(1));
    return static_cast<int64_t>(random_() % 2 == 0 ? size : -size);
  }

  double random_double(bool is_edge) {
    using Limits = std::numeric_limits<double>;
    constexpr double kUsual[] = {0.0, -0.0, 0.1, 1.5, 2, -3, 0.1 + 0.2, 0.3};
    constexpr double kEdges[] = {1e-7, 1e-40, Limits::denorm_min(), 1e15, -9e15, 123'456'789'012.3456};
    constexpr double kOnlyFloats[] = {Limits::quiet_NaN(), -Limits::quiet_NaN(), Limits::infinity(), -1e308, 1e300};
    if (is_edge && form_.type == WordType::kFloat && random_() % 2 == 0) return random_element(kOnlyFloats, random_);
    if (is_edge) return random_element(kEdges, random_);
    return random_() % 2 == 0 ? random_element(kUsual, random_) : static_cast<double>(small_number(1'000'000)) / 7;
  }

  int64_t random_time(bool is_edge) {
    constexpr int64_t kMarch2026 = 20'513 * kDayMicros;
    constexpr int64_t kEdges[] = {-719'528 * kDayMicros, 2'932'897 * kDayMicros - 1, -1,
                                  19'782 * kDayMicros,   11'016 * kDayMicros,        kMarch2026 + 4096 * kDayMicros};
    constexpr int64_t kUnits[] = {0, 1, 1000, kHourMicros, kDayMicros, kDayMicros, 40 * kDayMicros};
    return is_edge ? random_element(kEdges, random_) : kMarch2026 + small_number(12) * random_element(kUnits, random_);
  }

  int64_t small_number(int64_t most) { return std::uniform_int_distribution<int64_t>(-most, most)(random_); }

  std::mt19937_64 random_;
  WordForm form_;
  std::vector<int64_t> pool_, words_;
  std::vector<uint8_t> nulls_;
  std::vector<uint32_t> codes_;
  Dictionary dictionary_;
};

constexpr WordType kAllWordTypes[] = {WordType::kNone,    WordType::kBoolean,         WordType::kExact,
                                      WordType::kFloat,   WordType::kShortestDecimal, WordType::kTime,
                                      WordType::kTimeText};

// Returns the values of the first `rows` rows.
inline Column all_values(const Vector& vector, size_t rows, Arena* arena) {
  std::vector<uint32_t> all(rows);
  std::iota(all.begin(), all.end(), 0);
  Column values(rows);
  copy_values(vector, all, arena, values.data());
  return values;
}
}  // namespace rs::rows
