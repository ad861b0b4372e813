#include <algorithm>
#include <utility>

#include "base/hash.h"
#include "codecs/avro/container.h"
#include "codecs/avro/encoder.h"
#include "codecs/avro/row_type.h"
#include "codecs/infer_types.h"

namespace rs::codecs::avro {
namespace {
class ContainerEncoder final : public FileEncoder {
 public:
  // The marker is not random, so that a file that is written again after a crash has the same bytes.
  ContainerEncoder(std::unique_ptr<Schema> schema, std::string_view text, const BlockCodec& codec, Output output)
      : schema_(std::move(schema)),
        compression_(codec.compression),
        output_(std::move(output)),
        unwritten_(kMagic),
        more_columns_(schema_->row->names.find(kMoreColumns, 0)) {
    while (marker_.size() < kMarkerBytes) put_fixed(&marker_, hash64(text, marker_.size()));
    put_long(2, &unwritten_);
    for (const std::string_view word :
         std::initializer_list<std::string_view>{"avro.schema", text, "avro.codec", codec.name})
      put_bytes(word, &unwritten_);
    put_long(0, &unwritten_);
    unwritten_ += marker_;
  }

  Status add_row(std::string_view json_object) override {
    constexpr size_t kBlockBytes = 128u << 10;
    Status status = encoder_.encode(*schema_->row, json_object, &rows_);
    if (!status.ok() && more_columns_) status = encoder_.encode(*schema_->row, with_more_columns(json_object), &rows_);
    RS_RETURN_IF_ERROR(status);
    return ++row_count_ < kMostEmptyRows && rows_.size() < kBlockBytes ? Ok() : flush();
  }

  Status close() override { return flush(); }

 private:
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
      compress(compression_, rows_, &packed);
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
  const Compression compression_;
  const Output output_;
  std::string unwritten_, marker_, rows_;
  const std::optional<size_t> more_columns_;
  int64_t row_count_ = 0;
  Encoder encoder_{Rounding::kAllowed, true};  // It must take each row that the check of types= has accepted.
  JsonLevels json_;
};
}  // namespace

StatusOr<std::unique_ptr<FileEncoder>> open_encoder(const DataType& columns, std::string_view compression,
                                                    FileEncoder::Output output) {
  const BlockCodec* codec = std::ranges::find(kBlockCodecs, compression, &BlockCodec::option);
  if (codec == std::end(kBlockCodecs))
    return absl::InvalidArgumentError("Avro has no compression " + std::string(compression));
  RS_ASSIGN_OR_RETURN(text, schema_for(columns));
  RS_ASSIGN_OR_RETURN(schema, parse({.text = text, .options = {.has_all_types = true}}));
  return std::make_unique<ContainerEncoder>(std::move(schema), text, *codec, std::move(output));
}
}  // namespace rs::codecs::avro
