// Gathers chosen values of consecutive rows of Avro or Protobuf into vectors. Each value equals what parsing the JSON
// of its row gives. Only the fields that are not flat pass through JSON.
#pragma once
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "codecs/member_index.h"
#include "codecs/parquet/typed_value.h"

namespace rs::codecs {
// The values of a field with one primitive type. They are those of a column of Parquet with that type, so that all
// formats make their vectors in one way.
class FlatColumn {
 public:
  explicit FlatColumn(SchemaNode leaf) : leaf_(std::move(leaf)) {}
  void begin_batch(size_t rows);  // Without this call, set() does nothing.
  // `bits` is the number, or the size of the bytes, which must last as long as the batch.
  [[gnu::always_inline]] void set(size_t row, bool is_null, uint64_t bits, const char* bytes) {
    if (nulls_.empty()) return;
    nulls_[row] = is_null ? 1 : 0;
    if (leaf_.physical == Physical::kBytes)
      plain_.bytes[row] = is_null ? std::string_view("0") : std::string_view(bytes, bits);
    else
      plain_.numbers[row] = static_cast<int64_t>(bits);
  }
  rows::Vector end_batch(size_t rows, rows::Arena* arena);

 private:
  SchemaNode leaf_;
  PlainValues plain_;
  std::vector<uint8_t> nulls_;
  std::vector<int64_t> words_;
  std::vector<rows::Value> values_;
};

class FieldColumns {
 public:
  FieldColumns() = default;
  FieldColumns(const FieldColumns&) = delete;
  FieldColumns& operator=(const FieldColumns&) = delete;
  virtual ~FieldColumns() = default;
  // A name with a dot can stand for two steps of a path, and one with invalid bytes changes. Both are left to JSON.
  static bool can_find_fields(const MemberIndex& names);

  void begin_batch(size_t rows);
  // Reads one row of the batch, and removes it from *bytes. Those last as long as the batch, and PaddedText::kPadding
  // bytes after them can be read. Errors: plain kInvalidArgument.
  virtual Status read(std::string_view* bytes, size_t row, rows::Arena* arena) = 0;
  size_t json_bytes() const { return json_bytes_; }    // Of the fields that this batch has decoded as JSON.
  size_t fixed_bytes() const { return fixed_bytes_; }  // Of the keys and defaults in the JSON of each row.
  // Sets a vector for each path. They are valid until the next batch, or until the arena is cleared.
  void end_batch(size_t rows, std::span<rows::Vector> columns, rows::Arena* arena);

 protected:
  struct Chosen {
    Chosen(std::optional<size_t> number, JsonPath within) : field(number), maker(std::move(within)) {}
    std::optional<size_t> field;
    ValueMaker maker;
    std::vector<rows::Value> values = {};  // Unless the field is flat.
  };
  struct FieldState {
    std::optional<FlatColumn> flat = {};
    std::vector<Chosen*> readers = {};
  };

  // REQUIRES: fields_ has an element for each name. Without names, its only element stands for the whole row.
  void select(const MemberIndex* names, std::span<const JsonPath> paths);
  void take_json(const FieldState& field, size_t row, rows::Arena* arena);  // Takes json_, and leaves it empty.

  std::vector<FieldState> fields_;
  std::string json_;
  size_t fixed_bytes_ = 0;

 private:
  std::deque<Chosen> chosen_;
  size_t json_bytes_ = 0;
};
}  // namespace rs::codecs
