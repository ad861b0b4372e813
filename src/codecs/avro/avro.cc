// The descriptor of Avro, and the framing of its messages.
#include "absl/strings/str_cat.h"
#include "codecs/avro/container.h"
#include "codecs/avro/decoder.h"
#include "codecs/avro/encoder.h"
#include "codecs/avro/resolve.h"
#include "codecs/avro/row_columns.h"
#include "codecs/avro/row_type.h"
#include "codecs/codec.h"

namespace rs::codecs::avro {
namespace {
class CompiledSchema final : public MessageSchema {
 public:
  explicit CompiledSchema(std::unique_ptr<Schema> schema)
      : schema_(std::move(schema)), row_type_(row_type_for(*schema_)) {}

  const DataType& row_type() const override { return row_type_; }

  bool is_record() const override { return schema_->chosen->base == Base::kRecord && schema_->chosen->is_object(); }
  std::string_view name_of(std::string_view, Framing) const override {
    return is_record() ? std::string_view(schema_->chosen->name) : "";
  }

  Status resolve(const SchemaText& reader) override {
    RS_RETURN_IF_ERROR(resolve_schema(reader, schema_.get()));
    row_type_ = row_type_for(*schema_);
    return Ok();
  }

  Status decode(std::string_view message, Framing framing, size_t most_bytes, std::string* json_object) override {
    if (is_wrong_choice(framing)) return wrong_choice();
    if (omits_length(framing)) {
      std::string whole;
      put_bytes(message, &whole);
      return decode(whole, Framing::kBare, most_bytes, json_object);
    }
    const size_t begin = json_object->size();
    std::string_view rest(padded_.assign(message), message.size());
    Status status = decoder_.decode(*schema_->row, &rest, most_bytes, json_object);
    if (message.size() > kKeptBufferBytes) padded_ = {};
    if (!status.ok() || rest.empty()) return status;
    json_object->resize(begin);
    return absl::InvalidArgumentError(
        absl::StrCat("the row ends after ", message.size() - rest.size(), " of ", message.size(), " bytes"));
  }

  FieldColumns* columns_of(std::string_view*, Framing framing, std::span<const JsonPath> paths) override {
    if (is_wrong_choice(framing) || omits_length(framing)) return nullptr;
    if (!columns_) columns_ = has_own_fields(*schema_->row) ? make_row_columns(*schema_->row, paths) : nullptr;
    return columns_->get();
  }

  Status encode(std::string_view json_object, Framing framing, std::string* message) override {
    if (is_wrong_choice(framing)) return wrong_choice();
    RS_CHECK(schema_->reader == nullptr, "a resolved schema only decodes");
    if (encoder_ == nullptr) encoder_ = std::make_unique<Encoder>(Rounding::kRefused, schema_->options.needs_branches);
    if (schema_->options.rejects_nulls) encoder_->reject_nulls();
    const size_t begin = message->size();
    RS_RETURN_IF_ERROR(encoder_->encode(*schema_->row, json_object, message));
    if (!omits_length(framing)) return Ok();
    ByteReader in(std::string_view(*message).substr(begin));
    const auto size = static_cast<size_t>(from_zigzag(in.varint()));
    RS_CHECK(size == in.remaining(), "the message is one value of bytes");
    message->erase(begin, message->size() - begin - size);
    return Ok();
  }

 private:
  // Confluent's clients write a message of the schema "bytes" without its length.
  bool omits_length(Framing framing) const {
    return framing == Framing::kRegistry && schema_->chosen->base == Base::kBytes;
  }
  bool is_wrong_choice(Framing framing) const {
    return framing == Framing::kRegistry && schema_->chosen != schema_->declared;
  }
  Status wrong_choice() const {
    return absl::InvalidArgumentError("a registry's id stands for a whole Avro schema, and not for its " +
                                      schema_->chosen->title);
  }

  const std::unique_ptr<Schema> schema_;
  DataType row_type_;
  PaddedText padded_;
  Decoder decoder_;
  std::optional<std::unique_ptr<FieldColumns>> columns_;
  std::unique_ptr<Encoder> encoder_;
};

StatusOr<std::unique_ptr<MessageSchema>> compile(const SchemaText& text) {
  RS_ASSIGN_OR_RETURN(schema, parse(text));
  return std::make_unique<CompiledSchema>(std::move(schema));
}

constexpr FileCodec kFiles = {.open_decoder = open_decoder, .open_encoder = open_encoder, .open_columns = open_columns};
constexpr MessageCodec kMessages = {.registry_type = "AVRO", .compile = compile, .derive = schema_for};
}  // namespace
}  // namespace rs::codecs::avro

namespace rs {
constinit const Codec kAvroCodec = {
    .name = "avro", .title = "Avro", .files = &codecs::avro::kFiles, .messages = &codecs::avro::kMessages};
}  // namespace rs
