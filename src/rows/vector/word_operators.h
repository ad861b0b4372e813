// Comparisons and arithmetic on vectors of words, with the rules that values have.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "rows/vector/loops.h"
#include "rows/vector/vector.h"

namespace rs::rows {
// Each operand has words or is a constant. A method returns nullopt if it cannot give the result that the values would
// give, as when a sum might overflow. A result is valid until the next call.
class WordOperators {
 public:
  std::optional<Vector> compare(unsigned orders, const Vector& a, const Vector& b, Selected rows);
  std::optional<Vector> apply(WordOperation operation, const Vector& a, const Vector& b, Selected rows);
  // Both are integers, and each divisor must be positive.
  std::optional<Vector> divide_whole(bool gives_remainder, const Vector& a, const Vector& b, Selected rows);
  // Does what rows::to_double() does. REQUIRES: the vector has words.
  std::optional<Vector> to_floats(const Vector& numbers, Selected rows);

 private:
  struct Operand {
    Vector vector;
    size_t size = 0;  // A constant has only one word.
    std::vector<int64_t> buffer, repeated;
  };
  bool load(const Vector& a, const Vector& b, Selected rows);
  bool load_one(const Vector& vector, Operand* operand) const;
  static bool convert_to_floats(Operand* operand);
  static bool raise_scale(uint8_t scale, Operand* operand);
  bool align_scales();
  static int bits_of(const Operand& operand) { return magnitude_bits({operand.vector.words, operand.size}); }
  const int64_t* for_each_row(Operand* operand) const;
  static std::span<int64_t> room(Operand* operand) { return {room_in(&operand->buffer, operand->size), operand->size}; }
  std::span<int64_t> room() { return {room_in(&words_, size_), size_}; }
  Vector result(WordForm form);

  size_t size_ = 0;  // The number of words up to that of the last selected row.
  Operand left_, right_;
  std::vector<int64_t> words_;
  std::vector<uint8_t> nulls_;
};
}  // namespace rs::rows
