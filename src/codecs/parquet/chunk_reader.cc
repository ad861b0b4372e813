#include "codecs/parquet/chunk_reader.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "base/check.h"
#include "codecs/columnar_file.h"
#include "codecs/compression.h"

namespace rs::codecs {
namespace {
constexpr size_t kDecodedEntries = 512;
constexpr size_t kDictionaryEntryBytes = 64;  // This includes the typed value that a FieldReader keeps for it.
// The typed values of a larger dictionary would miss the cache, so its numbers are looked up first and converted then.
constexpr size_t kMostIndexedNumbers = 16'384;

std::optional<Compression> compression_numbered(int64_t number) {
  constexpr std::optional<Compression> kKinds[] = {
      Compression::kNone,   Compression::kSnappy,    Compression::kGzip, {},
      Compression::kBrotli, Compression::kHadoopLz4, Compression::kZstd, Compression::kLz4};
  return number >= 0 && number < std::ssize(kKinds) ? kKinds[number] : std::nullopt;
}
}  // namespace

bool PageSource::fail(const std::string& why) {
  status.Update(absl::DataLossError(why));
  return false;
}

bool PageSource::take_memory(size_t bytes) {
  if (bytes > kMostBytes - held_bytes) return fail("its pages would take more than 1 GiB of memory at once");
  held_bytes += bytes;
  return true;
}

bool ChunkReader::fail(const std::string& problem) {
  return source_->fail("a page of column `" + field_->leaf->name + "` " + problem);
}

// Buffers never shrink, so each counts with its greatest size.
bool ChunkReader::hold(size_t bytes, size_t* held) {
  if (bytes > *held && !source_->take_memory(bytes - *held)) return false;
  *held = std::max(*held, bytes);
  return true;
}

void ChunkReader::open(const ChunkMetadata& chunk) {
  RS_CHECK(field_->leaf != nullptr, "only a leaf has a column");
  chunk_ = &chunk;
  offset_ = chunk.begin;
  chunk_left_ = chunk.entries;
  page_left_ = entries = entry = value = 0;
  dictionary.numbers.clear();
  dictionary.bytes.clear();
}

bool ChunkReader::read_bytes(uint64_t offset, size_t size) {
  RS_CHECK(offset >= chunk_->begin && offset + size <= chunk_->end, "a reader stays within its chunk");
  source_->packed.clear();
  const StatusOr<bool> filled = fill_from(*source_->file, offset, size, &source_->packed);
  RS_CHECK(filled.value_or(true), "the bytes of a chunk are at hand");
  source_->status.Update(filled.status());
  return filled.ok();
}

// A header does not tell its own length, and its statistics may be long.
bool ChunkReader::read_header(PageHeader* header) {
  const uint64_t rest = chunk_->end - offset_;
  for (const uint64_t size : {1 << 8, 1 << 14, 1 << 24}) {
    if (!read_bytes(offset_, std::min(size, rest))) return false;
    const std::optional<PageHeader> found = read_page_header(source_->packed);
    if (!found) continue;
    *header = *found;
    if (header->header_bytes + header->packed_bytes > rest) return fail("does not end within its column");
    offset_ += header->header_bytes + header->packed_bytes;
    return true;
  }
  return fail("has a malformed header");
}

// The page is the one that ends at `offset_`.
bool ChunkReader::read_body(const PageHeader& header, Buffer* buffer, std::string_view* body) {
  const std::optional<Compression> compression = compression_numbered(header.is_compressed ? chunk_->compression : 0);
  if (!compression) return fail("is compressed by LZO or an unknown method, which is not supported");
  const size_t size = compression == Compression::kNone ? header.packed_bytes : header.plain_bytes;
  if (const size_t needed = std::max(size, header.packed_bytes) + kPagePaddingBytes; needed > buffer->capacity) {
    if (!hold(needed, &buffer->capacity)) return false;
    buffer->bytes = std::make_unique_for_overwrite<char[]>(needed);
  }
  if (!read_bytes(offset_ - header.packed_bytes, header.packed_bytes)) return false;
  const std::string_view packed = source_->packed;
  if (header.checksum && crc32_of(packed) != *header.checksum) return fail("does not match its checksum");
  const size_t levels = header.definition_bytes + header.repetition_bytes;  // These are never compressed.
  if (levels > std::min(size, packed.size())) return fail("has malformed levels");
  char* const to = buffer->bytes.get();
  packed.copy(to, levels);
  if (size > levels &&
      decompress(*compression, packed.substr(levels), {to + levels, size - levels}).value_or(0) != size - levels)
    return fail("cannot be decompressed");
  std::memset(to + size, 0, kPagePaddingBytes);
  *body = {to, size};
  return true;
}

bool ChunkReader::read_dictionary(const PageHeader& header) {
  std::string_view body;
  if (dictionary.size() > 0 || chunk_left_ != chunk_->entries || field_->leaf->physical == Physical::kBoolean ||
      (header.encoding != PageEncoding::kPlain && header.encoding != PageEncoding::kPlainDictionary))
    return fail("is an unexpected dictionary");
  if (!hold(header.entries * (kDictionaryEntryBytes + field_->leaf->scale), &dictionary_bytes_) ||
      !read_body(header, &dictionary_page_, &body))
    return false;
  return read_plain_values(*field_->leaf, header.entries, &body, &dictionary) || fail("has a malformed dictionary");
}

bool ChunkReader::begin_levels(const PageHeader& header, std::string_view* body) {
  ByteReader in(*body);
  const auto begin = [&](int greatest, int64_t encoding, size_t size, RunDecoder* runs) {
    if (header.type == PageHeader::kData) {
      if (greatest == 0) return true;
      if (encoding != PageEncoding::kRuns) return fail("has levels in an obsolete or unknown encoding");
      size = in.fixed<uint32_t>();
    }
    *runs = RunDecoder(in.raw(size), std::bit_width(static_cast<unsigned>(greatest)));
    return in.ok() || fail("has malformed levels");
  };
  if (!begin(field_->repeated - 1, header.repetition_encoding, header.repetition_bytes, &repetition_runs_) ||
      !begin(field_->defined, header.definition_encoding, header.definition_bytes, &definition_runs_))
    return false;
  *body = in.raw(in.remaining());
  return true;
}

bool ChunkReader::begin_values(const PageHeader& header, std::string_view body) {
  const bool is_boolean = field_->leaf->physical == Physical::kBoolean;
  has_indexes_ = header.encoding == PageEncoding::kDictionary || header.encoding == PageEncoding::kPlainDictionary;
  is_indexed = has_indexes_ && dictionary.numbers.size() <= kMostIndexedNumbers;
  ByteReader in(body);
  if (has_indexes_) {
    const auto bits = in.fixed<uint8_t>();
    if (bits > 32) return fail("has malformed values");
    value_runs_ = RunDecoder(in.raw(in.remaining()), bits);
  } else if (is_boolean && header.encoding == PageEncoding::kRuns) {
    value_runs_ = RunDecoder(in.raw(in.fixed<uint32_t>()), 1);
  } else if (header.encoding == PageEncoding::kPlain) {
    value_runs_ = RunDecoder::of_bits(body);
    plain_bytes_ = body;
  } else {
    if (is_boolean || !rewrite_as_plain(*field_->leaf, header.encoding, body, header.entries,
                                        PageSource::kMostBytes / 4, &rewritten_))
      return fail("is malformed, too large or unsupported in encoding " + std::to_string(header.encoding));
    plain_bytes_ = rewritten_;
  }
  return hold(rewritten_.size(), &rewritten_bytes_);
}

// Pages that hold only rows to skip are not read. REQUIRES: each entry is a row, or there are no rows to skip.
bool ChunkReader::begin_page(uint64_t* rows_to_skip) {
  RS_CHECK(page_left_ == 0 && entry == entries, "the previous page has been read");
  for (PageHeader header; chunk_left_ > 0 && source_->status.ok() && read_header(&header);) {
    if (header.type == PageHeader::kDictionary && !read_dictionary(header)) return false;
    if (header.type != PageHeader::kData && header.type != PageHeader::kDataVersion2) continue;
    if (header.entries > chunk_left_) return fail("has more values than its column");
    chunk_left_ -= header.entries;
    if (header.entries <= *rows_to_skip) {
      *rows_to_skip -= header.entries;
      continue;
    }
    std::string_view body;
    if (!read_body(header, &page_, &body) || !begin_levels(header, &body) || !begin_values(header, body)) return false;
    page_left_ = header.entries;
    return true;
  }
  return false;
}

bool ChunkReader::decode_values(size_t count) {
  if (!has_indexes_ && field_->leaf->physical != Physical::kBoolean)
    return read_plain_values(*field_->leaf, count, &plain_bytes_, &plain);
  indexes.resize(count);
  const size_t choices = has_indexes_ ? dictionary.size() : 2;
  if (count > 0 && (choices == 0 || !value_runs_.read(indexes, static_cast<uint32_t>(choices - 1)))) return false;
  if (is_indexed) return true;
  plain.numbers.resize(count);
  static constexpr int64_t kTruths[] = {0, 1};
  const int64_t* const numbers = has_indexes_ ? dictionary.numbers.data() : kTruths;
  std::ranges::transform(indexes, plain.numbers.begin(), [numbers](uint32_t i) { return numbers[i]; });
  return true;
}

bool ChunkReader::decode_batch() {
  if (uint64_t no_rows = 0; !source_->status.ok() || (page_left_ == 0 && !begin_page(&no_rows))) return false;
  const size_t count = std::min(page_left_, kDecodedEntries);
  const auto defined = static_cast<uint32_t>(field_->defined), repeated = static_cast<uint32_t>(field_->repeated - 1);
  is_dense = defined == 0 || definition_runs_.skip_run(count, defined);
  if (!is_dense) definitions.resize(std::max(definitions.size(), count + sizeof(uint64_t)));
  repetitions.resize(repeated == 0 ? 0 : count);
  if (!definition_runs_.read_levels({definitions.data(), is_dense ? 0 : count}, static_cast<uint8_t>(defined)) ||
      !repetition_runs_.read(repetitions, repeated))
    return fail("has malformed levels");
  entries = entry = value = 0;
  if (!decode_values(values_among(count))) return fail("has malformed values");
  page_left_ -= count;
  entries = count;
  return true;
}

size_t ChunkReader::values_among(size_t count) const {
  if (is_dense) return count;
  const uint8_t* const levels = definitions.data() + entry;
  size_t values = 0, at = 0;
  for (uint64_t eight = 0; field_->defined == 1 && at + 8 <= count; at += 8) {
    std::memcpy(&eight, levels + at, sizeof eight);
    values += eight * 0x0101010101010101 >> 56;
  }
  return values + static_cast<size_t>(std::count(levels + at, levels + count, field_->defined));
}

void ChunkReader::skip_rows(uint64_t rows) {
  if (field_->repeated == 1 && rows > 0 && rows >= left_in_page()) {
    rows -= left_in_page();
    entry = entries;
    page_left_ = 0;
    begin_page(&rows);
  }
  while (field_->repeated == 1 && rows > 0 && has_entry()) {
    const size_t count = std::min<uint64_t>(rows, entries - entry);
    value += values_among(count);
    entry += count;
    rows -= count;
  }
  for (; has_entry() && (repetition() > 0 || rows-- > 0); ++entry) value += definition() == field_->defined ? 1 : 0;
}
}  // namespace rs::codecs
