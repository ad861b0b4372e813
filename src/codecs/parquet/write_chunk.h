// Encodes one column of one row group as pages of the first version.
#pragma once
#include <string>
#include <vector>

#include "codecs/compression.h"
#include "codecs/parquet/write_encodings.h"
#include "codecs/parquet/write_statistics.h"

namespace rs::codecs {
struct WrittenLeaf {
  const SchemaNode* node = nullptr;
  std::vector<std::string> path = {};
  unsigned definition = 0, repetition = 0;  // The highest levels.
};

// A chunk begins with a dictionary. Once that is full, or values hardly repeat, the remaining pages are plain.
class ChunkWriter {
 public:
  ChunkWriter(const WrittenLeaf* leaf, Compression compression);  // The leaf outlives the writer.
  void add(ColumnBatch* rows);                                    // Takes whole rows, and leaves the batch empty.

  struct Chunk {
    std::vector<std::string> pages;
    int64_t plain_bytes = 0;
    ThriftStruct metadata;  // A ColumnChunk.
  };
  Chunk finish(int64_t file_offset);  // This is the last call.

 private:
  void put_plain(const ColumnBatch& values);
  void end_data_page();
  std::string page_of(std::string_view content, bool is_dictionary, const ThriftStruct& details);

  const WrittenLeaf& leaf_;
  const Compression compression_;
  bool uses_dictionary_;
  WrittenDictionary dictionary_;
  ChunkStatistics statistics_;
  // These four hold the open page. Booleans are kept in `indexes_`.
  std::vector<int16_t> definitions_, repetitions_;
  std::vector<uint32_t> indexes_;
  std::string plain_;
  std::vector<std::string> pages_;
  int64_t entries_ = 0, values_ = 0, plain_bytes_ = 0, packed_bytes_ = 0;
};
}  // namespace rs::codecs
