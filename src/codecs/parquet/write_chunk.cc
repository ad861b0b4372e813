#include "codecs/parquet/write_chunk.h"

#include <bit>
#include <utility>

#include "codecs/parquet/write_schema.h"

namespace rs::codecs {
namespace {
constexpr size_t kWrittenPageEntries = 20'000, kWrittenPageBytes = size_t{256} << 10;
constexpr size_t kWrittenDictionaryBytes = size_t{1} << 20;
constexpr int64_t kDictionaryTrialValues = 4096;
constexpr int32_t kWrittenPlain = 0, kWrittenRuns = 3, kWrittenIndexes = 8;  // Encodings in parquet.thrift.

int written_codec_number(Compression compression) {
  if (compression == Compression::kSnappy) return 1;
  if (compression == Compression::kGzip) return 2;
  if (compression == Compression::kZstd) return 6;
  RS_CHECK(compression == Compression::kNone, "the other compressions are only read");
  return 0;
}

void put_page_levels(std::span<const int16_t> levels, unsigned highest, std::string* page) {
  if (highest == 0) return;
  std::string runs;
  put_hybrid_runs(levels, std::bit_width(highest), &runs);
  put_fixed(page, static_cast<uint32_t>(runs.size()));
  page->append(runs);
}
}  // namespace

ChunkWriter::ChunkWriter(const WrittenLeaf* leaf, Compression compression)
    : leaf_(*leaf),
      compression_(compression),
      uses_dictionary_(leaf->node->physical != Physical::kBoolean),
      statistics_(leaf->node) {}

void ChunkWriter::add(ColumnBatch* rows) {
  RS_CHECK(!rows->definitions.empty() && (leaf_.repetition == 0 || rows->repetitions.at(0) == 0),
           "a page begins with a row");
  const Physical physical = leaf_.node->physical;
  for (const double real : rows->reals)
    rows->integers.push_back(physical == Physical::kFloat ? std::bit_cast<int32_t>(static_cast<float>(real))
                                                          : std::bit_cast<int64_t>(real));
  rows->reals.clear();
  definitions_.insert(definitions_.end(), rows->definitions.begin(), rows->definitions.end());
  if (leaf_.repetition > 0) repetitions_.insert(repetitions_.end(), rows->repetitions.begin(), rows->repetitions.end());
  entries_ += std::ssize(rows->definitions);
  values_ += std::ssize(rows->integers);
  RS_CHECK(values_ <= entries_, "each value has its levels");
  if (!uses_dictionary_) {
    put_plain(*rows);
  } else if (physical >= Physical::kBytes) {
    for (size_t i = 0; i < rows->integers.size(); ++i) indexes_.push_back(dictionary_.index_of(rows->bytes_at(i)));
  } else {
    for (const int64_t value : rows->integers) indexes_.push_back(dictionary_.index_of(value));
  }
  rows->clear();
  const bool is_full =
      dictionary_.values().bytes.size() + dictionary_.size() * sizeof(int64_t) > kWrittenDictionaryBytes;
  const bool hardly_repeats = values_ >= kDictionaryTrialValues && std::ssize(dictionary_) > values_ / 10 * 9;
  const bool falls_back = uses_dictionary_ && (is_full || hardly_repeats);
  if (falls_back || definitions_.size() >= kWrittenPageEntries || plain_.size() >= kWrittenPageBytes) end_data_page();
  if (falls_back) uses_dictionary_ = false;
}

// Each distinct value passes here, in a page of data or in the dictionary, so the statistics see all of them.
void ChunkWriter::put_plain(const ColumnBatch& values) {
  statistics_.add(values);
  const std::vector<int64_t>& integers = values.integers;
  const Physical physical = leaf_.node->physical;
  if (physical == Physical::kBoolean) {
    indexes_.insert(indexes_.end(), integers.begin(), integers.end());
  } else if (physical == Physical::kFixedBytes) {
    RS_CHECK(std::ssize(values.bytes) == std::ssize(integers) * leaf_.node->length, "the values have one length");
    plain_ += values.bytes;
  } else if (physical == Physical::kBytes) {
    const size_t begin = plain_.size();
    plain_.resize(begin + values.bytes.size() + integers.size() * sizeof(uint32_t));
    char* to = plain_.data() + begin;
    for (size_t i = 0; i < integers.size(); ++i) {
      const std::string_view value = values.bytes_at(i);
      const auto length = static_cast<uint32_t>(value.size());
      std::memcpy(to, &length, sizeof length);
      to = std::ranges::copy(value, to + sizeof length).out;
    }
  } else if (physical == Physical::kInt32 || physical == Physical::kFloat) {
    for (const int64_t value : integers) put_fixed(&plain_, static_cast<uint32_t>(value));
  } else {
    plain_ += std::string_view(reinterpret_cast<const char*>(integers.data()), integers.size() * sizeof(int64_t));
  }
}

void ChunkWriter::end_data_page() {
  if (definitions_.empty()) return;
  RS_CHECK(indexes_.empty() || plain_.empty(), "a page has one encoding");
  std::string content;
  put_page_levels(repetitions_, leaf_.repetition, &content);
  put_page_levels(definitions_, leaf_.definition, &content);
  if (uses_dictionary_) {
    const size_t width = std::bit_width(std::max<size_t>(dictionary_.size(), 2) - 1);
    content.push_back(static_cast<char>(width));
    put_hybrid_runs<uint32_t>(indexes_, width, &content);
  } else {
    put_packed_bits<uint32_t>(indexes_, 1, &content);
    content += plain_;
  }
  ThriftStruct details;
  details.int32(1, std::ssize(definitions_)).int32(2, uses_dictionary_ ? kWrittenIndexes : kWrittenPlain);
  pages_.push_back(page_of(content, false, details.int32(3, kWrittenRuns).int32(4, kWrittenRuns)));
  definitions_.clear();
  repetitions_.clear();
  indexes_.clear();
  plain_.clear();
}

std::string ChunkWriter::page_of(std::string_view content, bool is_dictionary, const ThriftStruct& details) {
  std::string packed;
  compress(compression_, content, &packed);
  ThriftStruct fields;
  fields.int32(1, is_dictionary ? 2 : 0).int32(2, std::ssize(content)).int32(3, std::ssize(packed));
  fields.int32(4, static_cast<int32_t>(crc32_of(packed))).nested(is_dictionary ? 7 : 5, details);
  const std::string header = fields.bytes();
  plain_bytes_ += std::ssize(header) + std::ssize(content);
  packed_bytes_ += std::ssize(header) + std::ssize(packed);
  return header + packed;
}

ChunkWriter::Chunk ChunkWriter::finish(int64_t file_offset) {
  end_data_page();
  RS_CHECK(!pages_.empty(), "a row group has a row");
  const bool has_dictionary = leaf_.node->physical != Physical::kBoolean;
  std::vector<int32_t> encodings = {kWrittenPlain, kWrittenRuns};
  if (has_dictionary) {
    put_plain(dictionary_.values());
    pages_.insert(pages_.begin(),
                  page_of(plain_, true, ThriftStruct().int32(1, std::ssize(dictionary_)).int32(2, kWrittenPlain)));
    encodings.push_back(kWrittenIndexes);
  }
  ThriftStruct column;
  column.int32(1, physical_type_number(*leaf_.node)).list(2, encodings).list(3, leaf_.path);
  column.int32(4, written_codec_number(compression_)).int64(5, entries_).int64(6, plain_bytes_).int64(7, packed_bytes_);
  column.int64(9, file_offset + (has_dictionary ? std::ssize(pages_[0]) : 0));
  if (has_dictionary) column.int64(11, file_offset);
  column.nested(12, statistics_.encoded(entries_ - values_));
  return {std::move(pages_), plain_bytes_, ThriftStruct().int64(2, 0).nested(3, column)};
}
}  // namespace rs::codecs
