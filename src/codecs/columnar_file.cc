#include "codecs/columnar_file.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "codecs/container_reading.h"
#include "format/file_view.h"

namespace rs {
namespace {
// A file of which some extents are held in memory, so that reading them never waits.
class PreloadedFile final : public FileView {
 public:
  explicit PreloadedFile(io::File* file) : FileView(nullptr), whole_(*file) {}
  StatusOr<uint64_t> size() override { return whole_.size(); }

  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    const auto piece = std::ranges::upper_bound(pieces_, offset, {}, &Piece::end);
    if (piece == pieces_.end() || offset < piece->begin) return whole_.read(offset, to);
    RS_CHECK(piece->bytes.size() == piece->end - piece->begin, "an extent is read only after it has been loaded");
    return io::ReadResult{io::ReadResult::Kind::kData, piece->bytes.copy(to.data(), to.size(), offset - piece->begin)};
  }

  void hold(std::vector<ColumnarFile::Extent> extents) {
    std::ranges::sort(extents, {}, &ColumnarFile::Extent::begin);
    pieces_.clear();
    for (const ColumnarFile::Extent& extent : extents) {
      if (pieces_.empty() || pieces_.back().end < extent.begin) pieces_.push_back({extent.begin, extent.end});
      pieces_.back().end = std::max(pieces_.back().end, extent.end);
    }
  }

  StatusOr<bool> load() {
    for (Piece& piece : pieces_) {
      RS_ASSIGN_OR_RETURN(filled, fill_from(whole_, piece.begin, piece.end - piece.begin, &piece.bytes));
      if (!filled) return false;
    }
    return true;
  }

 private:
  struct Piece {
    uint64_t begin = 0, end = 0;
    std::string bytes = {};
  };
  io::File& whole_;
  std::vector<Piece> pieces_;
};

class ColumnarDecoder final : public FileDecoder {
 public:
  ColumnarDecoder(const FileCodec& codec, io::File* file)
      : is_on_disk_(file->stat().ok()), bytes_(file), file_(codec.open_columns(&bytes_)) {}

  void set_reading(const std::string& word) override {
    if (decode_container_reading(word).value_or(ContainerReading()).options.has_all_types) file_->keep_json_nulls();
  }

  StatusOr<std::optional<DataType>> schema() override {
    RS_ASSIGN_OR_RETURN(is_open, file_->open());
    return is_open ? std::optional(file_->schema()) : std::nullopt;
  }

  StatusOr<io::ReadResult::Kind> read(std::string* lines) override {
    RS_ASSIGN_OR_RETURN(is_open, file_->open());
    if (!is_open) return io::ReadResult::Kind::kWait;
    const std::span<const ColumnarFile::Group> groups = file_->groups();
    for (; group_ < groups.size() && row_ == groups[group_].rows; row_ = 0) ++group_;
    if (group_ == groups.size()) return io::ReadResult::Kind::kEof;
    if (!is_on_disk_ && std::exchange(held_group_, group_) != group_) {
      RS_RETURN_IF_ERROR(check_held_size(file_->extents(group_)));
      bytes_.hold(file_->extents(group_));
    }
    RS_ASSIGN_OR_RETURN(is_loaded, bytes_.load());
    if (!is_loaded) return io::ReadResult::Kind::kWait;
    RS_ASSIGN_OR_RETURN(rows, file_->read_lines({group_, row_, groups[group_].rows - row_}, lines));
    RS_CHECK(rows > 0, "each read advances");
    row_ += rows;
    return io::ReadResult::Kind::kData;
  }

 private:
  const bool is_on_disk_;
  PreloadedFile bytes_;
  const std::unique_ptr<ColumnarFile> file_;
  size_t group_ = 0, held_group_ = SIZE_MAX;
  uint64_t row_ = 0;
};
}  // namespace

std::unique_ptr<FileDecoder> open_columnar_decoder(const FileCodec& codec, io::File* file) {
  RS_CHECK(codec.open_columns != nullptr, "the format is columnar");
  return std::make_unique<ColumnarDecoder>(codec, file);
}

Status check_held_size(std::span<const ColumnarFile::Extent> extents) {
  uint64_t bytes = 0;
  for (const ColumnarFile::Extent& extent : extents) bytes += extent.end - extent.begin;
  if (bytes <= uint64_t{2} << 30) return Ok();
  return absl::DataLossError("a row group has more than 2 GiB, which only a local file may have");
}

StatusOr<bool> fill_from(io::File& file, uint64_t offset, size_t size, std::string* bytes) {
  constexpr size_t kStepBytes = size_t{2} << 20;
  bytes->reserve(size);
  while (bytes->size() < size) {
    const size_t held = bytes->size();
    bytes->resize(std::min(size, held + kStepBytes));
    const StatusOr<io::ReadResult> got = file.read(offset + held, std::span(*bytes).subspan(held));
    bytes->resize(held + (got.ok() ? got->size : 0));
    RS_RETURN_IF_ERROR(got.status());
    if (got->kind == io::ReadResult::Kind::kWait) return false;
    if (got->kind == io::ReadResult::Kind::kEof) return absl::DataLossError("it ends too early");
  }
  return true;
}
}  // namespace rs
