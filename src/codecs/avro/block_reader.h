// Reads the header and the blocks of an Avro container file. Errors are those of a FileDecoder.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "codecs/avro/schema.h"
#include "codecs/compression.h"
#include "codecs/container_reading.h"
#include "io/file.h"

namespace rs::codecs::avro {
class PartReader;

class BlockReader {
 public:
  using Outcome = io::ReadResult::Kind;
  explicit BlockReader(io::File* file) : file_(*file) {}
  void set_reading(const std::string& word) { reading_ = decode_container_reading(word); }

  StatusOr<bool> read_header();  // Returns false if a read has to wait. The next two need the header.
  const Schema& schema() const { return *schema_; }
  const std::string& schema_text() const { return schema_text_; }

  // Reads on until a block has rows left, or until the file ends or has to wait.
  StatusOr<Outcome> reach_rows();

  struct Block {
    uint64_t offset = 0, bytes = 0, rows = 0;
  };
  // Lists the blocks that have rows, without unpacking them. If the file is damaged, the rest of it counts as a block
  // of one row, so that reading that row reports the damage. REQUIRES: only the header has been read, and no read
  // waits.
  StatusOr<std::vector<Block>> list_blocks();
  void seek(const Block& block);

  // The rest of the current block, after which PaddedText::kPadding bytes can be read. The caller takes rows from it.
  std::string_view rows;
  int64_t rows_left = 0;

 private:
  enum class Part : uint8_t { kSignature, kEntryCount, kEntry, kMarker, kBlock };
  static constexpr size_t kPieceBytes = 256u << 10;

  StatusOr<Outcome> advance();
  StatusOr<Outcome> fill();
  Status read_header_part(PartReader* in);
  Status finish_header();
  Status read_block(PartReader* in);
  StatusOr<std::string_view> unpack(std::string_view packed);

  io::File& file_;
  uint64_t offset_ = 0;
  std::string input_;
  size_t begin_ = 0, end_ = 0;  // The bytes of input_ that are not consumed yet.

  Part next_ = Part::kSignature;
  uint64_t entries_left_ = 0;
  std::string schema_text_, codec_name_ = "null", marker_;
  std::optional<ContainerReading> reading_ = ContainerReading();
  std::unique_ptr<Schema> schema_;
  Compression compression_ = Compression::kNone;

  std::unique_ptr<char[]> plain_;
  size_t plain_bytes_ = kPieceBytes;
};
}  // namespace rs::codecs::avro
