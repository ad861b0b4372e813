#include "codecs/protobuf/row_columns.h"

#include "codecs/protobuf/decoder.h"
#include "format/line_limit.h"

namespace rs::codecs::protobuf {
namespace {
// Returns the column of Parquet whose values are spelled as those of this field. An absent one is null or zero.
std::optional<SchemaNode> leaf_of_field(const Field& field) {
  if (field.is_repeated || field.is_required || (field.has_presence && field.absent.text() != "null"))
    return std::nullopt;
  switch (field.base) {
    case Base::kBool:
      return SchemaNode{.name = "", .physical = Physical::kBoolean};
    case Base::kInt32:
    case Base::kInt64:
    case Base::kUint32:
    case Base::kSint32:
    case Base::kSint64:
      return SchemaNode{.name = "", .physical = Physical::kInt64};
    case Base::kFloat:
    case Base::kDouble:
      return SchemaNode{.name = "", .physical = field.base == Base::kFloat ? Physical::kFloat : Physical::kDouble};
    default:
      if (field.base != Base::kString || field.plain.kind == DataType::Kind::kJson) return std::nullopt;
      return SchemaNode{.name = "", .physical = Physical::kBytes, .logical = Logical::kText};
  }
}

uint64_t plain_bits(Base base, uint64_t wire) {
  const auto low = static_cast<uint32_t>(wire);
  if (base == Base::kBool) return wire != 0 ? 1 : 0;
  if (base == Base::kInt32) return static_cast<uint64_t>(int64_t{static_cast<int32_t>(low)});
  if (base == Base::kUint32 || base == Base::kFloat) return low;
  if (base == Base::kSint32) return static_cast<uint64_t>(from_zigzag(low));
  return base == Base::kSint64 ? static_cast<uint64_t>(from_zigzag(wire)) : wire;
}

class MessageColumns final : public FieldColumns {
 public:
  MessageColumns(const Message& row, std::span<const JsonPath> paths) : row_(row) {
    for (const Field& field : row.fields) {
      fixed_bytes_ += field.key.text().size() + field.absent.text().size();
      FieldState& state = fields_.emplace_back();
      if (std::optional<SchemaNode> leaf = leaf_of_field(field)) state.flat.emplace(*std::move(leaf));
    }
    select(&row.names, paths);
  }

  // A field that is not chosen is decoded only if it can be invalid.
  Status read(std::string_view* bytes, size_t row, rows::Arena* arena) override {
    RS_RETURN_IF_ERROR(decoder_.split_row(row_, std::exchange(*bytes, {})));
    for (size_t position = 0; position < fields_.size(); ++position) {
      FieldState& state = fields_[position];
      const Field& field = row_.fields[position];
      const Decoder::Occurrence* const found = decoder_.value_of_field(position);
      if (state.flat) {
        state.flat->set(row, found == nullptr && field.has_presence,
                        found != nullptr ? plain_bits(field.base, found->bits) : 0,
                        found != nullptr ? found->data : "");
      } else if (!state.readers.empty() ||
                 (found != nullptr ? field.is_repeated || field.message != nullptr : field.is_required)) {
        RS_RETURN_IF_ERROR(decoder_.decode_field(row_, position, kLargestLineLimitBytes - 1, &json_));
        take_json(state, row, arena);
      }
    }
    return Ok();
  }

 private:
  const Message& row_;
  Decoder decoder_;
};
}  // namespace

std::unique_ptr<FieldColumns> make_row_columns(const Message& row, std::span<const JsonPath> paths) {
  return std::make_unique<MessageColumns>(row, paths);
}
}  // namespace rs::codecs::protobuf
