// This file is compiled apart from the rest of its module, with -ftree-vectorize.
#include "rows/vector/loops.h"

#include <algorithm>
#include <bit>
#include <cstddef>

#include "base/check.h"

namespace rs::rows {
namespace {
#ifdef __x86_64__
template <class Loop>
[[gnu::target("avx2"), gnu::flatten]] auto run_with_avx2(Loop loop) {
  return loop();
}
#endif

template <class Loop>
auto run_with_best_instructions(Loop loop) {
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx2")) return run_with_avx2(loop);
#endif
  return loop();
}

// Sets result[i] to the bits of element(i).
template <class Result, class Element>
void fill_with(std::span<Result> result, Element element) {
  run_with_best_instructions([result, element] {
    const Element of_index = element;  // No store can change these copies.
    Result* const to = result.data();
    const size_t size = result.size();
    for (size_t i = 0; i < size; ++i) to[i] = std::bit_cast<Result>(of_index(i));
  });
}

template <class Number>
void apply_to(WordOperation operation, const int64_t* a, const int64_t* b, std::span<int64_t> result) {
  const auto with = [&](auto apply) {
    fill_with(result, [=](size_t i) { return apply(std::bit_cast<Number>(a[i]), std::bit_cast<Number>(b[i])); });
  };
  if (operation == WordOperation::kAdd) return with([](Number x, Number y) { return x + y; });
  if (operation == WordOperation::kSubtract) return with([](Number x, Number y) { return x - y; });
  RS_CHECK(operation == WordOperation::kMultiply, "the caller handles a division");
  with([](Number x, Number y) { return x * y; });
}

// `is_less` is a strict order on words.
template <class Less>
void compare_by(unsigned orders, const int64_t* a, const int64_t* b, std::span<int64_t> result, Less is_less) {
  const int64_t if_equal = orders >> 1U & 1U;
  const int64_t less_differs = (orders & 1U) ^ if_equal;
  const int64_t greater_differs = (orders >> 2U & 1U) ^ if_equal;
  fill_with(result, [=](size_t i) {
    return if_equal ^ (static_cast<int64_t>(is_less(a[i], b[i])) & less_differs) ^
           (static_cast<int64_t>(is_less(b[i], a[i])) & greater_differs);
  });
}

// Returns an integer that has the order of the double. It is the same for both zeros, and for all NaNs.
int64_t rank_of_double(int64_t bits) {
  constexpr int64_t kInfinity = 0x7ff0'0000'0000'0000;
  const int64_t size = bits & INT64_MAX;
  const int64_t if_negative = -static_cast<int64_t>(bits < 0);
  const int64_t if_nan = -static_cast<int64_t>(size > kInfinity);
  return (((size ^ if_negative) - if_negative) & ~if_nan) | (if_nan & INT64_MAX);
}
}  // namespace

int magnitude_bits(std::span<const int64_t> words) {
  const uint64_t bits = run_with_best_instructions([words] {
    uint64_t seen = 0;
    for (const int64_t word : words) seen |= static_cast<uint64_t>(word < 0 ? ~word : word);
    return seen;
  });
  return static_cast<int>(std::bit_width(bits));
}

std::pair<int, int> exponent_range(std::span<const int64_t> doubles) {
  return run_with_best_instructions([doubles] {
    constexpr int kHighest = 0x7ff;
    int least = kHighest;
    int greatest = 0;
    for (const int64_t bits : doubles) {
      const uint64_t size = static_cast<uint64_t>(bits) << 1U;
      const auto exponent = static_cast<int>(size >> 53U);
      least = std::min(least, exponent | (-static_cast<int>(size == 0) & kHighest));
      greatest = std::max(greatest, exponent);
    }
    return std::pair(std::max(least, 1), std::max(greatest, 1));
  });
}

void apply_to_integers(WordOperation operation, const int64_t* a, const int64_t* b, std::span<int64_t> result) {
  apply_to<uint64_t>(operation, a, b, result);
}

void apply_to_doubles(WordOperation operation, const int64_t* a, const int64_t* b, std::span<int64_t> result) {
  if (operation != WordOperation::kDivide) return apply_to<double>(operation, a, b, result);
  fill_with(result, [a, b](size_t i) { return std::bit_cast<double>(a[i]) / std::bit_cast<double>(b[i]); });
}

void multiply_integers(const int64_t* words, int64_t factor, std::span<int64_t> result) {
  fill_with(result, [=](size_t i) { return static_cast<uint64_t>(words[i]) * static_cast<uint64_t>(factor); });
}

// AVX2 cannot convert 64-bit integers. Doubles near this one differ by 1, so the integer can be added to its bits.
void divide_integers(const int64_t* words, double divisor, std::span<int64_t> result) {
  constexpr double kOffset = 0x1.8p52;
  fill_with(result, [=](size_t i) {
    return (std::bit_cast<double>(static_cast<uint64_t>(words[i]) + std::bit_cast<uint64_t>(kOffset)) - kOffset) /
           divisor;
  });
}

void remove_sign_of_zeros(const int64_t* doubles, std::span<int64_t> result) {
  fill_with(result, [doubles](size_t i) { return doubles[i] == INT64_MIN ? int64_t{0} : doubles[i]; });
}

void compare_integers(unsigned orders, const int64_t* a, const int64_t* b, std::span<int64_t> result) {
  compare_by(orders, a, b, result, [](int64_t x, int64_t y) { return x < y; });
}

void compare_doubles(unsigned orders, const int64_t* a, const int64_t* b, std::span<int64_t> result) {
  compare_by(orders, a, b, result, [](int64_t x, int64_t y) { return rank_of_double(x) < rank_of_double(y); });
}

void unite_nulls(const uint8_t* a, const uint8_t* b, std::span<uint8_t> result) {
  fill_with(result, [a, b](size_t i) { return static_cast<uint8_t>(a[i] | b[i]); });
}
}  // namespace rs::rows
