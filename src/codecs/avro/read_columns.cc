// Reads ranges of rows of a container file, and only the chosen fields of each. A group is a run of blocks.
#include <algorithm>
#include <utility>

#include "codecs/avro/block_reader.h"
#include "codecs/avro/container.h"
#include "codecs/avro/decoder.h"
#include "codecs/avro/row_columns.h"
#include "codecs/avro/row_type.h"
#include "codecs/columnar_file.h"
#include "format/line_limit.h"

namespace rs::codecs::avro {
namespace {
class AvroFile final : public ColumnarFile {
 public:
  explicit AvroFile(io::File* file) : file_(*file), reader_(file) {}
  void set_reading(const std::string& word) override { reader_.set_reading(word); }

  StatusOr<bool> open() override {
    RS_ASSIGN_OR_RETURN(size, file_.size());
    if (row_ != nullptr || size == 0) return true;
    RS_ASSIGN_OR_RETURN(has_header, reader_.read_header());
    RS_CHECK(has_header, "the file is on a disk");
    RS_ASSIGN_OR_RETURN(blocks, reader_.list_blocks());
    blocks_ = std::move(blocks);
    uint64_t rows = 0;
    for (const BlockReader::Block& block : blocks_) {
      if (groups_.empty() || groups_.back().plain_bytes >= kGroupBytes) {
        groups_.emplace_back();
        group_rows_.push_back(rows);
      }
      groups_.back().rows += block.rows;
      groups_.back().plain_bytes += block.bytes;
      block_ends_.push_back(rows += block.rows);
    }
    row_ = reader_.schema().row;
    return true;
  }

  DataType schema() const override {
    return row_ != nullptr ? row_type_for(reader_.schema()) : DataType{DataType::Kind::kStruct};
  }
  rows::ValueRange range_of(size_t, const JsonPath&, rows::Arena*) const override { return {}; }
  std::vector<Extent> extents(size_t group) const override { return {{.plain_bytes = groups_.at(group).plain_bytes}}; }

  void select(std::span<const JsonPath> paths) override {
    if (row_ != nullptr) columns_ = make_row_columns(*row_, paths);
  }

  StatusOr<size_t> read_lines(const Rows& rows, std::string* lines) override {
    RS_ASSIGN_OR_RETURN(at_hand, seek(rows));
    size_t count = 0;
    for (const size_t end = lines->size() + kLinesBytes; count < at_hand && lines->size() < end; ++count) {
      RS_RETURN_IF_ERROR(end_row(decoder_.decode(*row_, &reader_.rows, kLargestLineLimitBytes - 1, lines)));
      lines->push_back('\n');
    }
    return count;
  }

  StatusOr<size_t> read_values(const Rows& rows, std::span<rows::Vector> columns, rows::Arena* arena) override {
    RS_ASSIGN_OR_RETURN(at_hand, seek(rows));
    RS_CHECK(columns_ != nullptr, "values have been chosen");
    columns_->begin_batch(at_hand);
    size_t count = 0;
    for (; count < at_hand && columns_->json_bytes() < kLinesBytes; ++count)
      RS_RETURN_IF_ERROR(end_row(columns_->read(&reader_.rows, count, arena)));
    columns_->end_batch(count, columns, arena);
    return count;
  }

 private:
  static constexpr uint64_t kGroupBytes = uint64_t{1} << 20;  // Stored offsets depend on it.

  // Returns how many of the rows lie in the block of the first.
  StatusOr<size_t> seek(const Rows& rows) {
    const uint64_t first = group_rows_.at(rows.group) + rows.first;
    const auto block = static_cast<size_t>(std::ranges::upper_bound(block_ends_, first) - block_ends_.begin());
    if (block != block_ || first < next_row_) {
      block_ = SIZE_MAX;
      reader_.seek(blocks_.at(block));
      RS_RETURN_IF_ERROR(reader_.reach_rows().status());
      if (static_cast<uint64_t>(reader_.rows_left) != blocks_[block].rows)
        return absl::DataLossError("it has changed while it was read");
      block_ = block;
      next_row_ = block_ends_[block] - blocks_[block].rows;
    }
    for (; next_row_ < first; json_.clear())
      RS_RETURN_IF_ERROR(end_row(decoder_.decode(*row_, &reader_.rows, kLargestLineLimitBytes - 1, &json_)));
    return std::min(rows.count, block_ends_[block] - first);
  }

  Status end_row(const Status& status) {
    ++next_row_;
    if (status.ok() && (next_row_ < block_ends_[block_] || reader_.rows.empty())) return Ok();
    block_ = SIZE_MAX;
    return status.ok() ? absl::DataLossError("a block has bytes after its last row") : damaged_row(next_row_, status);
  }

  io::File& file_;
  BlockReader reader_;
  const Type* row_ = nullptr;  // It stays null for an empty file.
  std::vector<BlockReader::Block> blocks_;
  std::vector<uint64_t> block_ends_, group_rows_;  // The rows up to the end of each block, and before each group.
  std::unique_ptr<FieldColumns> columns_;

  size_t block_ = SIZE_MAX;  // The one that the reader holds.
  uint64_t next_row_ = 0;
  Decoder decoder_;
  std::string json_;
};
}  // namespace

std::unique_ptr<ColumnarFile> open_columns(io::File* file) { return std::make_unique<AvroFile>(file); }
}  // namespace rs::codecs::avro
