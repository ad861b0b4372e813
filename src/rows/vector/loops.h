// Loops over all words of a batch, whether their rows are selected or not. They have no branches, so that the compiler
// turns them into vector instructions, and they accept any bits. A result may replace one of the operands.
#pragma once
#include <cstdint>
#include <span>
#include <utility>

namespace rs::rows {
// Returns the least number such that the size of no word exceeds 2 to that power, except that the size of a positive
// word must be less.
int magnitude_bits(std::span<const int64_t> words);
// Returns the least and the greatest of the stored exponents of those doubles that are not zero. An exponent of 0
// counts as 1, which has the same meaning. The first number exceeds the second if all are zero.
std::pair<int, int> exponent_range(std::span<const int64_t> doubles);

// Integers wrap around, and have no division. Doubles are given as their bits.
enum class WordOperation : uint8_t { kAdd, kSubtract, kMultiply, kDivide };
void apply_to_integers(WordOperation operation, const int64_t* a, const int64_t* b, std::span<int64_t> result);
void apply_to_doubles(WordOperation operation, const int64_t* a, const int64_t* b, std::span<int64_t> result);
void multiply_integers(const int64_t* words, int64_t factor, std::span<int64_t> result);
// The results are doubles, and are right for integers whose size is less than 2^51.
void divide_integers(const int64_t* words, double divisor, std::span<int64_t> result);
void remove_sign_of_zeros(const int64_t* doubles, std::span<int64_t> result);

// A comparison is the set of orders for which it is true. NaN equals itself, and is greater than every other double.
constexpr unsigned kIfLess = 1, kIfEqual = 2, kIfGreater = 4;
void compare_integers(unsigned orders, const int64_t* a, const int64_t* b, std::span<int64_t> result);
void compare_doubles(unsigned orders, const int64_t* a, const int64_t* b, std::span<int64_t> result);

void unite_nulls(const uint8_t* a, const uint8_t* b, std::span<uint8_t> result);
}  // namespace rs::rows
