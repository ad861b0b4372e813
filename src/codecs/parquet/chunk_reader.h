// Reads one column of one row group, a page at a time. An entry has two levels, and a value if it is fully defined.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "codecs/parquet/encodings.h"
#include "codecs/parquet/fields.h"
#include "codecs/parquet/metadata.h"
#include "io/file.h"

namespace rs::codecs {
// What the readers of one file share.
struct PageSource {
  static constexpr size_t kMostBytes = size_t{1} << 30;  // The limit for all their pages and dictionaries together.
  io::File* file = nullptr;                              // Its reads must not wait.
  size_t held_bytes = 0;
  std::string packed = {};
  Status status = Ok();  // The first error of any reader. After it, none decodes further entries.

  bool fail(const std::string& why);  // Sets a kDataLoss, and returns false.
  bool take_memory(size_t bytes);     // Fails if the limit is exceeded.
};

class ChunkReader {
 public:
  ChunkReader(PageSource* source, const Field& leaf) : source_(source), field_(&leaf) {}
  void open(const ChunkMetadata& chunk);

  // Makes the next entry current, or returns false at the end of the chunk and after an error.
  bool has_entry() { return entry < entries || decode_batch(); }
  int definition() const { return is_dense ? field_->defined : static_cast<int>(definitions[entry]); }
  int repetition() const { return repetitions.empty() ? 0 : static_cast<int>(repetitions[entry]); }
  // So many entries can be read before the values that have been read so far become invalid.
  size_t left_in_page() const { return entries - entry + page_left_; }
  void skip_rows(uint64_t rows);
  size_t values_among(size_t count) const;  // Counts the values of so many decoded entries, from `entry` on.

  // The decoded entries. The caller advances `entry`, and `value` for each one that has a value.
  size_t entries = 0, entry = 0, value = 0;
  bool is_dense = true;              // All have values, and `definitions` has not been filled.
  std::vector<uint8_t> definitions;  // It is longer than `entries`.
  std::vector<uint32_t> repetitions;
  bool is_indexed = false;  // The values are `indexes` into `dictionary`, instead of `plain`.
  std::vector<uint32_t> indexes;
  PlainValues plain, dictionary;

 private:
  struct Buffer {
    std::unique_ptr<char[]> bytes;
    size_t capacity = 0;
  };
  bool decode_batch();
  bool decode_values(size_t count);
  bool begin_page(uint64_t* rows_to_skip);
  bool read_header(PageHeader* header);
  bool read_bytes(uint64_t offset, size_t size);
  bool read_body(const PageHeader& header, Buffer* buffer, std::string_view* body);
  bool read_dictionary(const PageHeader& header);
  bool begin_levels(const PageHeader& header, std::string_view* body);
  bool begin_values(const PageHeader& header, std::string_view body);
  bool hold(size_t bytes, size_t* held);
  bool fail(const std::string& problem);

  PageSource* source_;
  const Field* field_;
  const ChunkMetadata* chunk_ = nullptr;
  uint64_t offset_ = 0;      // The next page begins here.
  uint64_t chunk_left_ = 0;  // The number of entries in later pages.
  size_t page_left_ = 0;     // The number of entries in this page that have not been decoded.
  Buffer page_, dictionary_page_;
  std::string rewritten_;
  size_t rewritten_bytes_ = 0, dictionary_bytes_ = 0;  // These count towards the limit of the source.
  bool has_indexes_ = false;                           // The page refers to the dictionary.
  RunDecoder definition_runs_, repetition_runs_, value_runs_;
  std::string_view plain_bytes_;
};
}  // namespace rs::codecs
