#include "connectors/table_shape.h"

#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"

namespace rs {
namespace {
constexpr char kTableShapeFormat = 1;
}  // namespace

template <class Fields>
void fields_of(TableShape::Column& column, Fields& f) {
  f(column.name, choice(column.type, ColumnType::kJson));
}
template <class Fields>
void fields_of(TableShape& shape, Fields& f) {
  f(shape.columns, shape.open, shape.key);
}

std::string encode_table_shape(const TableShape& shape) {
  RS_CHECK(shape.open || !shape.columns.empty(), "a row has a column");
  std::string bytes = kTableShapeFormat + write_fields(shape);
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
  StructReader reader(&in);
  fields_of(shape, reader);
  if (reader.ok() && !in.done()) shape.schema = in.string();
  const uint64_t changes = reader.ok() && !in.done() ? in.varint() : 0;
  shape.has_signs = (changes & 1) != 0;
  shape.transaction = static_cast<uint32_t>(changes >> 1);
  if (bytes[0] == kTableShapeFormat && reader.ok() && in.ok() && in.done()) return shape;
  return make_error(ErrorId::kStateDamaged, "could not decode the stored columns of the output");
}
}  // namespace rs
