#include "connectors/table_shape.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"

namespace rs {
namespace {
// The first format has one byte for the type of a column, which is its place in kNumberedKinds. The second has the
// notation of the type, and stands for TableShape::has_final_types.
constexpr char kShapeWithNumberedTypes = 1, kShapeWithFinalTypes = 2;
constexpr DataType::Kind kNumberedKinds[] = {
    DataType::Kind::kAny,      DataType::Kind::kBoolean, DataType::Kind::kInt64,
    DataType::Kind::kDecimal,  DataType::Kind::kDouble,  DataType::Kind::kTimestampUtc,
    DataType::Kind::kDuration, DataType::Kind::kText,    DataType::Kind::kJson};

void put_column_type(const DataType& type, bool has_final_types, std::string* out) {
  if (has_final_types) return put_string(out, data_type_text(type));
  const auto* const found = std::ranges::find(kNumberedKinds, type.kind);
  RS_CHECK(found != std::end(kNumberedKinds) && type == DataType{type.kind}, "the type has a number");
  out->push_back(static_cast<char>(found - kNumberedKinds));
}

std::optional<DataType> take_column_type(bool has_final_types, ByteReader* in) {
  if (!has_final_types) {
    const auto number = in->fixed<uint8_t>();
    return number < std::size(kNumberedKinds) ? std::optional(DataType{kNumberedKinds[number]}) : std::nullopt;
  }
  StatusOr<DataType> type = parse_data_type(in->string());
  return type.ok() ? std::optional(*std::move(type)) : std::nullopt;
}

Status damaged_table_shape() {
  return make_error(ErrorId::kStateDamaged, "could not decode the stored columns of the output");
}
}  // namespace

DataType column_types_of(const TableShape& shape) {
  DataType all = parse_schema(shape.schema).value_or(DataType{DataType::Kind::kStruct});
  for (const TableShape::Column& column : shape.columns) {
    const auto member = std::ranges::find(all.children, column.name, &DataType::name);
    if (member == all.children.end()) {
      all.children.push_back(column.type.named(column.name));
    } else if (column.type.kind != DataType::Kind::kAny) {
      *member = column.type.named(column.name);
    }
  }
  return all;
}

void let_numbers_widen(DataType* columns) {
  using enum DataType::Kind;
  for (DataType& type : columns->children) {
    type.is_inferred |= type.kind == kInt16 || type.kind == kInt32 || type.kind == kFloat || type.precision > 0;
    let_numbers_widen(&type);
  }
}

std::string encode_table_shape(const TableShape& shape) {
  RS_CHECK(shape.open || !shape.columns.empty(), "a row has a column");
  std::string bytes(1, shape.has_final_types ? kShapeWithFinalTypes : kShapeWithNumberedTypes);
  put_varint(&bytes, shape.columns.size());
  for (const TableShape::Column& column : shape.columns) {
    put_string(&bytes, column.name);
    put_column_type(column.type, shape.has_final_types, &bytes);
  }
  bytes += write_fields(std::pair(shape.open, shape.key));
  // A shape that lacks the later fields has the form of earlier releases.
  const bool has_changes = shape.has_signs || shape.transaction != 0;
  if (!shape.schema.empty() || has_changes) put_string(&bytes, shape.schema);
  if (has_changes) put_varint(&bytes, uint64_t{shape.transaction} << 1 | (shape.has_signs ? 1 : 0));
  return bytes;
}

StatusOr<TableShape> decode_table_shape(std::string_view bytes) {
  TableShape shape;
  if (bytes.empty()) return shape;
  ByteReader in(bytes.substr(1));
  shape.has_final_types = bytes[0] == kShapeWithFinalTypes;
  if (!shape.has_final_types && bytes[0] != kShapeWithNumberedTypes) return damaged_table_shape();
  for (uint64_t left = in.varint(); left > 0; --left) {
    std::string name(in.string());
    std::optional<DataType> type = take_column_type(shape.has_final_types, &in);
    if (!type || !in.ok()) return damaged_table_shape();
    shape.columns.push_back({std::move(name), *std::move(type)});
  }
  StructReader reader(&in);
  reader(shape.open, shape.key);
  if (reader.ok() && !in.done()) shape.schema = in.string();
  const uint64_t changes = reader.ok() && !in.done() ? in.varint() : 0;
  shape.has_signs = (changes & 1) != 0;
  shape.transaction = static_cast<uint32_t>(changes >> 1);
  if (reader.ok() && in.done()) return shape;
  return damaged_table_shape();
}
}  // namespace rs
