#include "codecs/avro/block_reader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "codecs/avro/container.h"
#include "codecs/avro/resolve.h"

namespace rs::codecs::avro {
// Reads one part of a file from the bytes that have arrived so far.
class PartReader {
 public:
  explicit PartReader(std::string_view bytes) : in_(bytes) {}

  int64_t number() {
    const bool has_arrived = in_.remaining() >= 10;
    const int64_t value = from_zigzag(in_.varint());
    if (has_arrived && !in_.ok()) fault_ = absl::DataLossError("a number has more than 64 bits");
    return value;
  }
  std::string_view sized(size_t most_bytes, const char* what) {
    const int64_t size = number();
    if (static_cast<uint64_t>(size) > most_bytes && fault_.ok())
      fault_ = absl::DataLossError(
          absl::StrCat(what, " declares ", size, " bytes, and the limit is ", most_bytes >> 20, " MiB"));
    return raw(static_cast<size_t>(size));
  }
  std::string_view raw(size_t size) { return in_.raw(size); }

  bool is_complete() const { return in_.ok() && fault_.ok(); }
  const Status& fault() const { return fault_; }
  size_t remaining() const { return in_.remaining(); }

 private:
  ByteReader in_;
  Status fault_;
};

StatusOr<bool> BlockReader::read_header() {
  while (next_ != Part::kBlock) {
    RS_ASSIGN_OR_RETURN(outcome, advance());
    if (outcome == Outcome::kWait) return false;
    RS_CHECK(outcome == Outcome::kData, "a file cannot end within its header");
  }
  return true;
}

StatusOr<BlockReader::Outcome> BlockReader::reach_rows() {
  while (rows_left == 0) {
    if (!rows.empty()) return absl::DataLossError("a block has bytes after its last row");
    RS_ASSIGN_OR_RETURN(outcome, advance());
    if (outcome != Outcome::kData) return outcome;
  }
  return Outcome::kData;
}

// Each read takes the marker before a block, and the two numbers with which the block begins.
StatusOr<std::vector<BlockReader::Block>> BlockReader::list_blocks() {
  RS_ASSIGN_OR_RETURN(size, file_.size());
  std::vector<Block> blocks;
  for (uint64_t offset = offset_ - (end_ - begin_), previous = offset; offset <= size;) {
    char head[kMarkerBytes + 20];
    RS_ASSIGN_OR_RETURN(got, file_.read(offset - kMarkerBytes, head));
    PartReader in({head, got.size});
    if (in.raw(kMarkerBytes) != marker_) {
      if (!blocks.empty() && blocks.back().offset == previous) blocks.pop_back();
      blocks.push_back({previous, size - previous, 1});
      break;
    }
    if (offset == size) break;
    const auto count = static_cast<uint64_t>(in.number()), packed = static_cast<uint64_t>(in.number());
    const uint64_t bytes = got.size - in.remaining() + packed;
    if (!in.is_complete() || count > kBlockLimitBytes || packed > kBlockLimitBytes || bytes > size - offset) {
      blocks.push_back({offset, size - offset, 1});
      break;
    }
    if (count > 0) blocks.push_back({offset, bytes, count});
    previous = std::exchange(offset, offset + bytes);
  }
  return blocks;
}

void BlockReader::seek(const Block& block) {
  rows = {};
  rows_left = 0;
  if (block.offset == offset_ - (end_ - begin_)) return;
  offset_ = block.offset;
  begin_ = end_ = 0;
}

// Consumes the next part. An attempt on an incomplete part takes constant time, and changes nothing.
StatusOr<BlockReader::Outcome> BlockReader::advance() {
  while (true) {
    PartReader in({input_.data() + begin_, end_ - begin_});
    RS_RETURN_IF_ERROR(next_ == Part::kBlock ? read_block(&in) : read_header_part(&in));
    RS_RETURN_IF_ERROR(in.fault());
    if (in.is_complete()) {
      begin_ = end_ - in.remaining();
      return Outcome::kData;
    }
    RS_ASSIGN_OR_RETURN(outcome, fill());
    if (outcome == Outcome::kEof && next_ != Part::kBlock) return absl::DataLossError("it ends within its header");
    if (outcome == Outcome::kEof && begin_ < end_) return absl::DataLossError("it ends within a block");
    if (outcome != Outcome::kData) return outcome;
  }
}

StatusOr<BlockReader::Outcome> BlockReader::fill() {
  if (begin_ > 0) std::memmove(input_.data(), input_.data() + begin_, end_ - begin_);
  end_ -= std::exchange(begin_, 0);
  RS_CHECK(end_ < kBlockLimitBytes + kPieceBytes, "a larger part is refused before it is read");
  input_.resize(std::max(input_.size(), end_ + kPieceBytes));
  RS_ASSIGN_OR_RETURN(result, file_.read(offset_, {input_.data() + end_, kPieceBytes}));
  end_ += result.size;
  offset_ += result.size;
  return result.kind;
}

Status BlockReader::read_header_part(PartReader* in) {
  if (next_ == Part::kSignature) {
    const std::string_view signature = in->raw(kMagic.size());
    if (in->is_complete() && signature != kMagic)
      return absl::DataLossError("it does not begin as a container file does");
    if (in->is_complete()) next_ = Part::kEntryCount;
  } else if (next_ == Part::kEntryCount) {
    const int64_t count = in->number();
    if (count < 0) in->number();
    entries_left_ = count < 0 ? -static_cast<uint64_t>(count) : static_cast<uint64_t>(count);
    if (in->is_complete()) next_ = count == 0 ? Part::kMarker : Part::kEntry;
  } else if (next_ == Part::kEntry) {
    const std::string_view key = in->sized(kSchemaLimitBytes, "a key of the header");
    const std::string_view value = in->sized(kSchemaLimitBytes, "a value of the header");
    if (!in->is_complete()) return Ok();
    if (key == "avro.schema") schema_text_ = value;
    if (key == "avro.codec") codec_name_ = value.substr(0, 40);
    if (--entries_left_ == 0) next_ = Part::kEntryCount;
  } else {
    marker_ = in->raw(kMarkerBytes);
    if (in->is_complete()) return finish_header();
  }
  return Ok();
}

Status BlockReader::finish_header() {
  const BlockCodec* codec = std::ranges::find(kBlockCodecs, codec_name_, &BlockCodec::name);
  if (codec == std::end(kBlockCodecs))
    return absl::DataLossError("its codec is " + quoted_json(codec_name_) +
                               ", and only null, deflate, snappy and zstandard are supported");
  if (schema_text_.empty()) return absl::DataLossError("its header has no schema");
  if (!reading_) return absl::DataLossError("the job's record of the reader's schema is damaged");
  StatusOr<std::unique_ptr<Schema>> parsed = parse({.text = schema_text_, .options = reading_->options});
  if (!parsed.ok()) return absl::DataLossError(parsed.status().message());
  schema_ = *std::move(parsed);
  if (!reading_->reader.empty() && reading_->reader != schema_text_)
    if (const Status resolved = resolve_schema({reading_->reader}, schema_.get()); !resolved.ok())
      return absl::DataLossError(resolved.message());
  compression_ = codec->compression;
  next_ = Part::kBlock;
  return Ok();
}

Status BlockReader::read_block(PartReader* in) {
  RS_CHECK(rows_left == 0 && rows.empty(), "the previous block is finished");
  const int64_t count = in->number();
  std::string_view packed = in->sized(kBlockLimitBytes, "a block");
  const std::string_view marker = in->raw(kMarkerBytes);
  if (!in->is_complete()) return Ok();
  if (marker != marker_) return absl::DataLossError("a block does not end with the file's sync marker");
  const bool has_checksum = compression_ == Compression::kSnappy;
  ByteReader checksum(packed.substr(packed.size() - std::min<size_t>(packed.size(), has_checksum ? 4 : 0)));
  packed.remove_suffix(checksum.remaining());
  RS_ASSIGN_OR_RETURN(plain, unpack(packed));
  if (has_checksum && __builtin_bswap32(checksum.fixed<uint32_t>()) != crc32_of(plain))
    return absl::DataLossError("a block has a wrong checksum");
  if (count < 0 || count > std::max<int64_t>(std::ssize(plain), kMostEmptyRows))
    return absl::DataLossError(absl::StrCat("a block of ", plain.size(), " bytes declares ", count, " rows"));
  rows = plain;
  rows_left = count;
  return Ok();
}

// A block does not declare its plain size, so the buffer grows until it suffices.
StatusOr<std::string_view> BlockReader::unpack(std::string_view packed) {
  while (true) {
    if (plain_ == nullptr) plain_ = std::make_unique_for_overwrite<char[]>(plain_bytes_ + PaddedText::kPadding);
    const StatusOr<size_t> size = decompress(compression_, packed, {plain_.get(), plain_bytes_});
    if (size.ok()) {
      std::memset(plain_.get() + *size, 0, PaddedText::kPadding);
      return std::string_view(plain_.get(), *size);
    }
    if (!absl::IsOutOfRange(size.status())) return size.status();
    if (plain_bytes_ == kBlockLimitBytes)
      return absl::DataLossError("a block has more than 128 MiB when it is decompressed");
    plain_bytes_ = std::min(4 * plain_bytes_, kBlockLimitBytes);
    plain_.reset();
  }
}
}  // namespace rs::codecs::avro
