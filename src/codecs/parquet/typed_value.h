// Turns the values of Parquet columns into those of rows. Each equals what parsing its JSON text (print_value.h) gives,
// so a result does not depend on whether the job reads whole rows. Common types never become text.
#pragma once
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "codecs/parquet/encodings.h"
#include "rows/formats/format.h"
#include "rows/vector/vector.h"

namespace rs::codecs {
// The form has the type kNone if the values of this column never have words.
rows::WordForm word_form_of(const SchemaNode& leaf);
// Fills `to` with the words of the values from index `first` on. Returns false if one of them has none, such as NaN or
// a time with nanoseconds. REQUIRES: the column has a form.
bool read_words(const SchemaNode& leaf, const PlainValues& values, size_t first, std::span<int64_t> to);

// Results refer to the input or to the arena.
class ValueMaker {
 public:
  explicit ValueMaker(JsonPath within = {});
  rows::Value of_json(std::string_view json, rows::Arena* arena);  // Returns the part at the path `within`.
  // Fills `to` with the values from index `first` on. REQUIRES: the path is empty.
  void convert(const SchemaNode& leaf, const PlainValues& values, size_t first, std::span<rows::Value> to,
               rows::Arena* arena);

 private:
  rows::Value through_text(const SchemaNode& leaf, const PlainValues& values, size_t index, rows::Arena* arena);

  const JsonPath path_;
  std::optional<rows::JsonReader> reader_;  // It is large, and most columns never need it.
  std::string text_;
};
}  // namespace rs::codecs
