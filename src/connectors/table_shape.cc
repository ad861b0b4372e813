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
  return kTableShapeFormat + write_fields(shape);
}

StatusOr<TableShape> decode_table_shape(std::string_view bytes) {
  TableShape shape;
  if (bytes.empty() || (bytes[0] == kTableShapeFormat && read_fields(bytes.substr(1), &shape))) return shape;
  return make_error(ErrorId::kStateDamaged, "could not decode the stored columns of the output");
}
}  // namespace rs
