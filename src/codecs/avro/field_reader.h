// Reads one field of consecutive Avro rows into a vector, or skips it.
#pragma once
#include <optional>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "codecs/avro/schema.h"
#include "codecs/parquet/typed_value.h"

namespace rs::codecs::avro {
// Reads a field that has one primitive type, or that type and null. Its values are those of a column of Parquet with
// the same type, so that both formats make their vectors in one way.
class FlatField {
 public:
  static std::optional<FlatField> of(const Type& type);  // There is none for any other field.

  void begin_batch(size_t rows);  // Without this call, read() only skips.
  // Returns the end of the value, or null if it is not valid. REQUIRES: PaddedText::kPadding bytes follow `end`.
  [[gnu::always_inline]] const char* read(const char* in, const char* end, size_t row) {
    uint64_t bits = 0;
    bool is_null = false;
    if (is_union_) {
      uint64_t branch = 0;
      if ((in = read_padded_varint(in, &branch)) == nullptr || in > end || (branch | 2) != 2) return nullptr;
      is_null = branch / 2 != value_branch_;
    }
    if (!is_null && width_ == 0) {
      if ((in = read_padded_varint(in, &bits)) == nullptr) return nullptr;
      bits = static_cast<uint64_t>(from_zigzag(bits));
    } else if (!is_null) {
      std::memcpy(&bits, in, sizeof bits);
      bits &= UINT64_MAX >> (64 - 8 * width_);
      in += width_;
    }
    if (in > end || bits + bias_ > greatest_ || (has_bytes_ && bits > static_cast<uint64_t>(end - in))) return nullptr;
    if (!nulls_.empty()) {
      nulls_[row] = is_null ? 1 : 0;
      if (has_bytes_)
        plain_.bytes[row] = is_null ? std::string_view("0") : std::string_view(in, bits);
      else
        plain_.numbers[row] = static_cast<int64_t>(bits);
    }
    return has_bytes_ ? in + bits : in;
  }
  rows::Vector end_batch(size_t rows, rows::Arena* arena);  // It is valid until the next batch.

 private:
  SchemaNode leaf_;
  bool is_union_ = false;
  uint8_t value_branch_ = 0;
  uint8_t width_ = 0;                          // In bytes. It is 0 if the value begins with a varint.
  bool has_bytes_ = false;                     // That varint is the length of the bytes after it.
  uint64_t bias_ = 0, greatest_ = UINT64_MAX;  // A number is valid if its sum with the first is at most the second.
  PlainValues plain_;
  std::vector<uint8_t> nulls_;
  std::vector<int64_t> words_;
  std::vector<rows::Value> values_;
};
}  // namespace rs::codecs::avro
