// Reads ranges of rows of a container file, and only the chosen fields of each. A group is a run of blocks.
#include <algorithm>
#include <deque>
#include <utility>

#include "codecs/avro/block_reader.h"
#include "codecs/avro/container.h"
#include "codecs/avro/decoder.h"
#include "codecs/avro/field_reader.h"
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
    for (const Field& field : row_->fields) fields_.push_back({FlatField::of(*field.type)});
    return true;
  }

  DataType schema() const override {
    return row_ != nullptr ? row_type_for(reader_.schema()) : DataType{DataType::Kind::kStruct};
  }
  rows::ValueRange range_of(size_t, const JsonPath&, rows::Arena*) const override { return {}; }
  std::vector<Extent> extents(size_t group) const override { return {{.plain_bytes = groups_.at(group).plain_bytes}}; }

  // A name with a dot can stand for two steps of a path, which is left to the parser of JSON.
  void select(std::span<const JsonPath> paths) override {
    if (row_ == nullptr) return;
    const auto has_dot = [](const std::string& name) { return name.find('.') != name.npos; };
    reads_whole_rows_ = row_->members || std::ranges::any_of(row_->names.names(), has_dot);
    for (const JsonPath& path : paths) {
      const std::optional<size_t> field = path.at(0).index < 0 ? row_->names.find(path[0].name, 0) : std::nullopt;
      chosen_.emplace_back(field, JsonPath(path.begin() + (reads_whole_rows_ ? 0 : 1), path.end()));
      if (!field || reads_whole_rows_) continue;
      if (path.size() > 1) fields_[*field].flat.reset();
      fields_[*field].readers.push_back(&chosen_.back());
    }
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
    for (FieldState& field : fields_)
      if (field.flat && !field.readers.empty()) field.flat->begin_batch(at_hand);
    size_t count = 0;
    for (json_bytes_ = 0; count < at_hand && json_bytes_ < kLinesBytes; ++count)
      RS_RETURN_IF_ERROR(end_row(reads_whole_rows_ ? read_whole_row(count, arena) : read_fields(count, arena)));
    static const rows::Value null = rows::Value();
    for (size_t i = 0; i < chosen_.size(); ++i) {
      Chosen& chosen = chosen_[i];
      if (!reads_whole_rows_ && !chosen.field)
        columns[i] = {.values = &null, .is_constant = true};
      else if (reads_whole_rows_ || !fields_[*chosen.field].flat)
        columns[i] = {.values = chosen.values.data()};
      else
        columns[i] = fields_[*chosen.field].flat->end_batch(count, arena);
    }
    return count;
  }

 private:
  static constexpr uint64_t kGroupBytes = uint64_t{1} << 20;  // Stored offsets depend on it.
  struct Chosen {
    Chosen(std::optional<size_t> number, JsonPath within) : field(number), maker(std::move(within)) {}
    std::optional<size_t> field;
    ValueMaker maker;
    std::vector<rows::Value> values = {};  // Unless the field is flat.
  };
  struct FieldState {
    std::optional<FlatField> flat;
    std::vector<Chosen*> readers = {};
  };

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

  Status read_whole_row(size_t row, rows::Arena* arena) {
    json_.clear();
    RS_RETURN_IF_ERROR(decoder_.decode(*row_, &reader_.rows, kLargestLineLimitBytes - 1, &json_));
    for (Chosen& chosen : chosen_) take_json(row, arena, &chosen);
    return Ok();
  }

  Status read_fields(size_t row, rows::Arena* arena) {
    const char *in = reader_.rows.data(), *const end = in + reader_.rows.size();
    for (FieldState& field : fields_) {
      if (const char* const next = field.flat ? field.flat->read(in, end, row) : nullptr) {
        in = next;
        continue;
      }
      std::string_view rest(in, end);
      json_.clear();
      const auto number = static_cast<size_t>(&field - fields_.data());
      RS_RETURN_IF_ERROR(decoder_.decode_field(*row_, number, &rest, kLargestLineLimitBytes - 1, &json_));
      // The decoder reports all that a flat field refuses, except a decimal that is long only through its padding.
      if (field.flat) return value_error(row_->names.names()[number], "is a decimal of more than 64 bytes");
      for (Chosen* const chosen : field.readers) take_json(row, arena, chosen);
      in = rest.data();
    }
    reader_.rows = {in, end};
    return Ok();
  }

  void take_json(size_t row, rows::Arena* arena, Chosen* chosen) {
    rows::room_in(&chosen->values, row + 1)[row] = chosen->maker.of_json(json_, arena);
    json_bytes_ += json_.size();
  }

  io::File& file_;
  BlockReader reader_;
  const Type* row_ = nullptr;  // It stays null for an empty file.
  std::vector<BlockReader::Block> blocks_;
  std::vector<uint64_t> block_ends_, group_rows_;  // The rows up to the end of each block, and before each group.
  std::vector<FieldState> fields_;
  std::deque<Chosen> chosen_;
  bool reads_whole_rows_ = false;  // The reader's schema has other fields, or a name has a dot.

  size_t block_ = SIZE_MAX;  // The one that the reader holds.
  uint64_t next_row_ = 0;
  Decoder decoder_;
  std::string json_;
  size_t json_bytes_ = 0;  // In this batch.
};
}  // namespace

std::unique_ptr<ColumnarFile> open_columns(io::File* file) { return std::make_unique<AvroFile>(file); }
}  // namespace rs::codecs::avro
