// Decodes the levels and values of Parquet pages. Each function returns false if its input is malformed.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "codecs/parquet/column_file.h"

namespace rs::codecs {
constexpr size_t kPagePaddingBytes = 16;  // So many bytes after packed bits must be readable.

struct PageEncoding {
  enum : int64_t {
    kPlain = 0,
    kPlainDictionary = 2,
    kRuns = 3,
    kDelta = 5,
    kDeltaLengths = 6,
    kDeltaBytes = 7,
    kDictionary = 8,
    kByteStreams = 9,
  };
};

// Values of one physical type, which decides which member holds them.
struct PlainValues {
  std::vector<int64_t> numbers;  // A float or a double is held as its bits.
  std::vector<std::string_view> bytes;
  size_t size() const { return numbers.size() + bytes.size(); }
};

// The size of one value in the plain encoding, or 0 for booleans and byte arrays.
size_t plain_width(const SchemaNode& leaf);

// Replaces `values` by the next ones of the plain encoding. They refer to the input. Booleans are read by RunDecoder.
bool read_plain_values(const SchemaNode& leaf, size_t count, std::string_view* input, PlainValues* values);

// Rewrites the values of a page from a delta encoding or from byte streams to the plain encoding. It also returns false
// if they are more than `most_values`, or would take more than `most_bytes`.
bool rewrite_as_plain(const SchemaNode& leaf, int64_t encoding, std::string_view input, size_t most_values,
                      size_t most_bytes, std::string* plain);

// Reads the hybrid of repeated and bit-packed runs, which holds levels, booleans and the indexes of a dictionary.
class RunDecoder {
 public:
  explicit RunDecoder(std::string_view bytes = {}, unsigned bits = 0);
  static RunDecoder of_bits(std::string_view bytes);  // For one packed run of single bits without a header.

  bool read(std::span<uint32_t> values, uint32_t greatest);       // A value above `greatest` is malformed.
  bool read_levels(std::span<uint8_t> levels, uint8_t greatest);  // It may overwrite 8 bytes after the levels.
  // Consumes the next `count` values if they are one run of `value`. Otherwise it consumes none and returns false.
  bool skip_run(size_t count, uint32_t value);

 private:
  bool begin_run();

  ByteReader in_;
  unsigned bits_;
  uint64_t left_ = 0;             // The values that remain in the current run.
  uint32_t repeated_ = 0;         // Their value, unless they are packed.
  const char* packed_ = nullptr;  // It is null in a repeated run.
  uint64_t bit_ = 0;
};
}  // namespace rs::codecs
