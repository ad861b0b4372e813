#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "base/hash.h"
#include "codecs/avro/container.h"
#include "codecs/avro/encoder.h"
#include "codecs/avro/row_type.h"
#include "codecs/infer_types.h"
#include "codecs/parquet/write_packed.h"
#include "rows/parquet/packed_row.h"

namespace rs::codecs::avro {
namespace {
class ContainerEncoder final : public FileEncoder {
 public:
  // The marker is not random, so that a file that is written again after a crash has the same bytes.
  ContainerEncoder(const DataType& columns, std::unique_ptr<Schema> schema, std::string_view text,
                   const BlockCodec& codec, Output output, const HeaderEntries& entries = {})
      : schema_(std::move(schema)),
        batches_(columns.children.size()),
        packed_(columns, &batches_),
        compression_(codec.compression),
        output_(std::move(output)),
        unwritten_(kMagic),
        more_columns_(schema_->row->names.find(kMoreColumns, 0)) {
    while (marker_.size() < kMarkerBytes) put_fixed(&marker_, hash64(text, marker_.size()));
    put_long(2 + std::ssize(entries), &unwritten_);
    for (const std::string_view word :
         std::initializer_list<std::string_view>{"avro.schema", text, "avro.codec", codec.name})
      put_bytes(word, &unwritten_);
    for (const auto& [name, value] : entries) {
      put_bytes(name, &unwritten_);
      put_bytes(value, &unwritten_);
    }
    put_long(0, &unwritten_);
    unwritten_ += marker_;
  }

  Status add_row(std::string_view json_object) override {
    constexpr size_t kPackedRows = 512;
    if (rows::is_packed_row(json_object)) {
      RS_RETURN_IF_ERROR(packed_.add(json_object));
      packed_bytes_ += json_object.size();
      return ++packed_rows_ < kPackedRows && packed_bytes_ < kBlockBytes ? Ok() : encode_packed_rows();
    }
    RS_RETURN_IF_ERROR(encode_packed_rows());
    Status status = encoder_.encode(*schema_->row, json_object, &rows_);
    if (!status.ok() && more_columns_) status = encoder_.encode(*schema_->row, with_more_columns(json_object), &rows_);
    RS_RETURN_IF_ERROR(status);
    return count_row();
  }

  Status close() override {
    RS_RETURN_IF_ERROR(encode_packed_rows());
    return flush();
  }

  void add_checksums() { adds_checksums_ = true; }  // To the blocks in zstd.

 private:
  static constexpr size_t kBlockBytes = 128u << 10;

  Status count_row() { return ++row_count_ < kMostEmptyRows && rows_.size() < kBlockBytes ? Ok() : flush(); }

  // Each field is a union of null and its type, in this order.
  Status encode_packed_rows() {
    if (packed_rows_ == 0) return Ok();
    RS_RETURN_IF_ERROR(packed_.flush());
    std::vector<size_t> taken(batches_.size());
    for (size_t row = 0; row < packed_rows_; ++row) {
      for (size_t column = 0; column < batches_.size(); ++column) {
        const int16_t branch = batches_[column].definitions[row];
        put_long(branch, &rows_);
        if (branch != 0) put_value(*schema_->row->fields[column].type->children[1], batches_[column], taken[column]++);
      }
      RS_RETURN_IF_ERROR(count_row());
    }
    for (ColumnBatch& batch : batches_) batch.clear();
    packed_rows_ = packed_bytes_ = 0;
    return Ok();
  }

  void put_value(const Type& type, const ColumnBatch& values, size_t index) {
    if (type.base == Base::kString) return put_bytes(values.bytes_at(index), &rows_);
    if (type.base == Base::kDouble) return put_fixed(&rows_, values.reals[index]);
    const int64_t word = values.integers[index];
    if (type.base == Base::kBoolean) return rows_.push_back(static_cast<char>(word));
    if (type.base != Base::kBytes) return put_long(word, &rows_);
    const auto digits = std::bit_cast<std::array<char, sizeof word>>(__builtin_bswap64(static_cast<uint64_t>(word)));
    put_bytes(without_sign_extension({digits.data(), digits.size()}), &rows_);
  }

  // Moves the members that the schema lacks into the column kMoreColumns.
  std::string with_more_columns(std::string_view json_object) {
    const std::vector<JsonValue>* pairs = json_.members_of_row(json_object);
    if (pairs == nullptr) return std::string(json_object);
    std::string known = "{", more, scratch;
    for (size_t i = 0; i < pairs->size(); i += 2) {
      const std::optional<size_t> position = schema_->row->names.find((*pairs)[i].content(&scratch), i / 2);
      (position && position != more_columns_ ? known : more)
          .append((*pairs)[i].text)
          .append(":")
          .append((*pairs)[i + 1].text)
          .append(",");
    }
    if (!more.empty()) more.pop_back();
    return known + quoted_json(kMoreColumns) + ":{" + more + "}}";
  }

  Status flush() {
    if (row_count_ > 0) {
      std::string packed;
      compress(compression_, rows_, &packed, adds_checksums_);
      if (compression_ == Compression::kSnappy) put_fixed(&packed, __builtin_bswap32(crc32_of(rows_)));
      RS_CHECK(std::max(rows_.size(), packed.size()) <= kBlockLimitBytes, "we can read each block that we write");
      put_long(std::exchange(row_count_, 0), &unwritten_);
      put_bytes(packed, &unwritten_);
      unwritten_ += marker_;
      rows_.clear();
    }
    return unwritten_.empty() ? Ok() : output_(std::exchange(unwritten_, {}));
  }

  const std::unique_ptr<Schema> schema_;
  std::vector<ColumnBatch> batches_;
  PackedWriter packed_;
  size_t packed_rows_ = 0, packed_bytes_ = 0;  // Of the rows that it has and rows_ lacks.
  const Compression compression_;
  const Output output_;
  std::string unwritten_, marker_, rows_;
  const std::optional<size_t> more_columns_;
  int64_t row_count_ = 0;
  Encoder encoder_{Rounding::kAllowed, true};  // It must take each row that the check of types= has accepted.
  JsonLevels json_;
  bool adds_checksums_ = false;
};

StatusOr<std::unique_ptr<FileEncoder>> open_with_naming(FieldNaming naming, const DataType& columns,
                                                        std::string_view compression, FileEncoder::Output output) {
  const BlockCodec* codec = std::ranges::find(kBlockCodecs, compression, &BlockCodec::option);
  if (codec == std::end(kBlockCodecs))
    return absl::InvalidArgumentError("Avro has no compression " + std::string(compression));
  RS_ASSIGN_OR_RETURN(text, schema_for(columns, naming));
  RS_ASSIGN_OR_RETURN(schema, parse({.text = text, .options = {.has_all_types = true}}));
  auto encoder = std::make_unique<ContainerEncoder>(columns, std::move(schema), text, *codec, std::move(output));
  // The earlier naming is that of released jobs, whose files keep their bytes.
  if (naming == FieldNaming::kValidFirst) encoder->add_checksums();
  return encoder;
}
}  // namespace

StatusOr<std::unique_ptr<FileEncoder>> open_encoder(const DataType& columns, std::string_view compression,
                                                    FileEncoder::Output output) {
  return open_with_naming(FieldNaming::kValidFirst, columns, compression, std::move(output));
}

StatusOr<std::unique_ptr<FileEncoder>> open_encoder_of_schema(const std::string& schema, const HeaderEntries& entries,
                                                              FileEncoder::Output output) {
  RS_ASSIGN_OR_RETURN(parsed, parse({.text = schema}));
  const BlockCodec* codec = std::ranges::find(kBlockCodecs, Compression::kDeflate, &BlockCodec::compression);
  return std::make_unique<ContainerEncoder>(DataType{DataType::Kind::kStruct}, std::move(parsed), schema, *codec,
                                            std::move(output), entries);
}

StatusOr<std::unique_ptr<FileEncoder>> open_released_encoder(const DataType& columns, std::string_view compression,
                                                             FileEncoder::Output output) {
  return open_with_naming(FieldNaming::kInOrder, columns, compression, std::move(output));
}
}  // namespace rs::codecs::avro
