#include "codecs/avro/field_reader.h"

#include <algorithm>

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
}  // namespace

std::optional<FlatField> FlatField::of(const Type& type) {
  FlatField field;
  const Type* value = &type;
  if (type.base == Base::kUnion) {
    const auto is_null = [](const Type* branch) { return branch->base == Base::kNull; };
    if (type.decoded.size() != 2 || std::ranges::count_if(type.decoded, is_null) != 1) return std::nullopt;
    field.is_union_ = true;
    field.value_branch_ = is_null(type.decoded[0]) ? 1 : 0;
    value = type.decoded[field.value_branch_];
  }
  const std::optional<SchemaNode> leaf = leaf_like(*value);
  if (!leaf) return std::nullopt;
  field.leaf_ = *leaf;
  field.has_bytes_ = leaf->physical == Physical::kBytes;
  field.width_ = value->base == Base::kBoolean  ? 1
                 : value->base == Base::kFloat  ? 4
                 : value->base == Base::kDouble ? 8
                                                : 0;
  if (value->base == Base::kBoolean) field.greatest_ = 1;
  if (field.has_bytes_) field.greatest_ = value->base == Base::kBytes ? kLongestDecimalBytes : kLargestLineLimitBytes;
  if (value->base == Base::kInt) {
    field.bias_ = uint64_t{1} << 31;
    field.greatest_ = UINT32_MAX;
  }
  return field;
}

void FlatField::begin_batch(size_t rows) {
  nulls_.resize(rows);
  if (has_bytes_)
    plain_.bytes.resize(rows);
  else
    plain_.numbers.resize(rows);
}

rows::Vector FlatField::end_batch(size_t rows, rows::Arena* arena) {
  const bool has_nulls = std::count(nulls_.data(), nulls_.data() + rows, 1) > 0;
  const rows::WordForm form = word_form_of(leaf_);
  if (form.type != rows::WordType::kNone && read_words(leaf_, plain_, 0, {rows::room_in(&words_, rows), rows}))
    return {.form = form, .words = words_.data(), .nulls = has_nulls ? nulls_.data() : nullptr};
  ValueMaker().convert(leaf_, plain_, 0, {rows::room_in(&values_, rows), rows}, arena);
  for (size_t row = 0; row < rows && has_nulls; ++row)
    if (nulls_[row] != 0) values_[row] = rows::Value();
  return {.values = values_.data()};
}
}  // namespace rs::codecs::avro
