#include "codecs/avro/row_columns.h"

#include <algorithm>

#include "base/bytes.h"
#include "codecs/avro/decoder.h"
#include "format/line_limit.h"
#include "rows/value/spelling.h"

namespace rs::codecs::avro {
namespace {
using ParquetLogical = codecs::Logical;

// Returns the column of Parquet whose values are spelled as those of this type, if it is a common one.
std::optional<SchemaNode> leaf_like(const Type& type) {
  const bool is_whole = type.base == Base::kInt || type.base == Base::kLong;
  SchemaNode leaf{
      .name = "", .physical = type.base == Base::kInt ? Physical::kInt32 : Physical::kInt64, .scale = type.scale};
  if (type.logical == Logical::kNone && type.base == Base::kBoolean) {
    leaf.physical = Physical::kBoolean;
  } else if (type.logical == Logical::kNone && (type.base == Base::kFloat || type.base == Base::kDouble)) {
    leaf.physical = type.base == Base::kFloat ? Physical::kFloat : Physical::kDouble;
  } else if (type.logical == Logical::kNone && type.base == Base::kString) {
    leaf.physical = Physical::kBytes;
    leaf.logical = ParquetLogical::kText;
  } else if (type.logical == Logical::kDecimal && type.base == Base::kBytes && !type.trims_zeros &&
             type.scale <= kShortDecimalScale) {
    leaf.physical = Physical::kBytes;
    leaf.logical = ParquetLogical::kDecimal;
  } else if (is_whole && type.logical == Logical::kDate) {
    leaf.logical = ParquetLogical::kDate;
  } else if (is_whole && (type.logical == Logical::kTimestamp || type.logical == Logical::kLocalTimestamp)) {
    leaf.logical = ParquetLogical::kTimestamp;
    leaf.is_utc = type.logical == Logical::kTimestamp;
  } else if (!is_whole || type.logical != Logical::kNone) {
    return std::nullopt;
  }
  return leaf;
}

// How to read a field that has one primitive type, or that type and null.
struct FlatLayout {
  bool is_union = false;
  uint8_t value_branch = 0;
  uint8_t width = 0;                         // In bytes. It is 0 if the value begins with a varint.
  bool has_bytes = false;                    // That varint is the length of the bytes after it.
  uint64_t bias = 0, greatest = UINT64_MAX;  // A number is valid if its sum with the first is at most the second.

  // Returns the end of the value, or null if it is not valid.
  [[gnu::always_inline]] const char* read(const char* in, const char* end, size_t row, FlatColumn* to) const {
    uint64_t bits = 0;
    bool is_null = false;
    if (is_union) {
      uint64_t branch = 0;
      in = read_padded_varint(in, &branch);
      if (in == nullptr || in > end || (branch | 2) != 2) return nullptr;
      is_null = branch / 2 != value_branch;
    }
    if (!is_null && width == 0) {
      in = read_padded_varint(in, &bits);
      if (in == nullptr) return nullptr;
      bits = static_cast<uint64_t>(from_zigzag(bits));
    } else if (!is_null) {
      std::memcpy(&bits, in, sizeof bits);
      bits &= UINT64_MAX >> (64 - 8 * width);
      in += width;
    }
    if (in > end || bits + bias > greatest || (has_bytes && bits > static_cast<uint64_t>(end - in))) return nullptr;
    to->set(row, is_null, bits, in);
    return has_bytes ? in + bits : in;
  }
};

// Returns nothing unless the field is flat.
std::optional<SchemaNode> find_layout(const Type& type, FlatLayout* layout) {
  const Type* value = &type;
  if (type.base == Base::kUnion) {
    const auto is_null = [](const Type* branch) { return branch->base == Base::kNull; };
    if (type.decoded.size() != 2 || std::ranges::count_if(type.decoded, is_null) != 1) return std::nullopt;
    layout->is_union = true;
    layout->value_branch = is_null(type.decoded[0]) ? 1 : 0;
    value = type.decoded[layout->value_branch];
  }
  layout->has_bytes = value->base == Base::kBytes || value->base == Base::kString;
  if (value->base == Base::kFloat || value->base == Base::kDouble) layout->width = value->base == Base::kFloat ? 4 : 8;
  if (value->base == Base::kBoolean) layout->greatest = layout->width = 1;
  if (layout->has_bytes) layout->greatest = value->base == Base::kBytes ? kLongestDecimalBytes : kLargestLineLimitBytes;
  if (value->base == Base::kInt) {
    layout->bias = uint64_t{1} << 31;
    layout->greatest = UINT32_MAX;
  }
  return leaf_like(*value);
}

class RecordColumns final : public FieldColumns {
 public:
  RecordColumns(const Type& row, std::span<const JsonPath> paths)
      : row_(row), reads_whole_rows_(!has_own_fields(row)), layouts_(row.fields.size()) {
    fields_.resize(reads_whole_rows_ ? 1 : row.fields.size());
    for (size_t i = 0; i < fields_.size() && !reads_whole_rows_; ++i)
      if (std::optional<SchemaNode> leaf = find_layout(*row.fields[i].type, &layouts_[i]))
        fields_[i].flat.emplace(*std::move(leaf));
    for (const std::string& name : row.names.names()) fixed_bytes_ += name.size() + std::string_view(R"(,"":)").size();
    select(reads_whole_rows_ ? nullptr : &row.names, paths);
  }

  Status read(std::string_view* bytes, size_t row, rows::Arena* arena) override {
    if (reads_whole_rows_) {
      RS_RETURN_IF_ERROR(decoder_.decode(row_, bytes, kLargestLineLimitBytes - 1, &json_));
      take_json(fields_[0], row, arena);
      return Ok();
    }
    const char* in = bytes->data();
    const char* const end = in + bytes->size();
    const FlatLayout* layout = layouts_.data();
    for (FieldState& field : fields_) {
      const char* const next = field.flat ? layout->read(in, end, row, &*field.flat) : nullptr;
      ++layout;
      if (next != nullptr) {
        in = next;
        continue;
      }
      std::string_view rest(in, end);
      const auto number = static_cast<size_t>(&field - fields_.data());
      json_.clear();
      RS_RETURN_IF_ERROR(decoder_.decode_field(row_, number, &rest, kLargestLineLimitBytes - 1, &json_));
      // The decoder reports all that a flat field refuses, except a decimal that is long only through its padding.
      if (field.flat) return value_error(row_.names.names()[number], "is a decimal of more than 64 bytes");
      take_json(field, row, arena);
      in = rest.data();
    }
    *bytes = {in, end};
    return Ok();
  }

 private:
  const Type& row_;
  const bool reads_whole_rows_;
  std::vector<FlatLayout> layouts_;
  Decoder decoder_;
};
}  // namespace

bool has_own_fields(const Type& row) { return !row.members && FieldColumns::can_find_fields(row.names); }

std::unique_ptr<FieldColumns> make_row_columns(const Type& row, std::span<const JsonPath> paths) {
  return std::make_unique<RecordColumns>(row, paths);
}
}  // namespace rs::codecs::avro
