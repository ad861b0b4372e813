// The values of one column for a batch of rows, in a form that need not have a Value for each row
// (docs/internals/design/rows.md#vectors). Each form stands for exactly the values that copy_values() returns, with
// their types and spellings, so no result depends on the form.
#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "rows/value/arena.h"
#include "rows/value/value.h"

namespace rs::rows {
// What a 64-bit word stands for.
enum class WordType : uint8_t {
  kNone,     // The vector has no words.
  kBoolean,  // The word is 0 or 1.
  kExact,    // The word has the digits of a kInteger, or of a kDecimal if the scale is not 0.
  kFloat,    // The word has the bits of a double.
  // The word has the bits of a double whose size is less than kShortestDecimalLimit. It stands for the number that the
  // shortest text of the double is read as.
  kShortestDecimal,
  kTime,      // The word has the microseconds of a kTime that has a year.
  kTimeText,  // The word stands for the kText that spells this time.
};
constexpr double kShortestDecimalLimit = 0x1p53;
constexpr uint8_t kMostWordScale = 18;

// Writes the text of a word into a buffer of kMostSpelledBytes, and returns its end. It depends on nothing else.
using Speller = char* (*)(int64_t word, char* to);
constexpr size_t kMostSpelledBytes = 64;

struct WordForm {
  WordType type = WordType::kNone;
  uint8_t scale = 0;
  Speller spell = nullptr;  // Without it, the values have no spelling. kShortestDecimal and kTimeText require it.
  bool operator==(const WordForm&) const = default;
};

// Values that many rows share. An entry does not change, and its text stays valid, as long as `id` is the same.
struct Dictionary {
  using Id = std::shared_ptr<const void>;  // No other dictionary gets its address while a copy of it exists.
  Id id;
  Column values;
  Arena texts;

  void reset(size_t entries);  // Assigns a new id. The caller sets the entries before any row refers to them.
};

// A vector owns nothing. It has either `values`, or words or a dictionary or both. Only the entries of selected rows
// have a meaning, but all words up to that of the last selected row can be read.
struct Vector {
  WordForm form = {};
  const int64_t* words = nullptr;
  const uint8_t* nulls = nullptr;  // It has 1 for each word that stands for null. It may be absent if none does.
  const Dictionary* dictionary = nullptr;
  const uint32_t* codes = nullptr;  // These are indexes into the dictionary, in which null is an entry too.
  const Value* values = nullptr;
  bool is_constant = false;  // The first of `values` stands for every row.

  bool has_words() const { return form.type != WordType::kNone; }
  bool has_null_word(size_t row) const { return nulls != nullptr && nulls[row] != 0; }
  bool has_doubles() const { return form.type == WordType::kFloat || form.type == WordType::kShortestDecimal; }
  bool has_numbers() const { return form.type == WordType::kExact || has_doubles(); }
  bool has_times() const { return form.type == WordType::kTime || form.type == WordType::kTimeText; }

  Vector from_row(size_t first) const;
  Vector read_as(WordForm other) const { return {.form = other, .words = words, .nulls = nulls}; }
};

// These put the texts that they make into the arena.
void set_from_word(const WordForm& form, int64_t word, Arena* arena, Value* value);
void copy_values(const Vector& vector, Selected rows, Arena* arena, Value* to);  // Sets to[row] for each of the rows.
Value value_at(const Vector& vector, uint32_t row, Arena* arena);

// Returns the first of at least `size` elements. A buffer never shrinks.
template <class Element>
Element* room_in(std::vector<Element>* buffer, size_t size) {
  if (buffer->size() < size) buffer->resize(size);
  return buffer->data();
}

// Returns a vector in `buffer` that has function(word) for each of the rows, and the nulls of `from`.
template <class Function>
Vector mapped_words(const Vector& from, Selected rows, WordForm form, std::vector<int64_t>* buffer, Function function) {
  int64_t* const to = room_in(buffer, rows.back() + size_t{1});
  for (const uint32_t row : rows)
    if (!from.has_null_word(row)) to[row] = function(from.words[row]);
  return {.form = form, .words = to, .nulls = from.nulls};
}
}  // namespace rs::rows
