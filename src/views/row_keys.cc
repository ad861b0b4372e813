#include "views/row_keys.h"

#include <algorithm>

#include "views/layout.h"

namespace rs::views {
namespace {
// The key of an integer does not need its spelling, which takes longer than all the rest.
rows::Value key_value(std::string_view binary_row, size_t place, const DataType& column, rows::Arena* arena) {
  rows::BinaryCell cell;
  for (rows::BinaryCellReader reader(binary_row); column.is_number() && reader.next(&cell) && cell.place <= place;)
    if (cell.place == place && cell.tag == rows::kNumberCell) return rows::Value::of_integer(cell.word);
  return rows::RowLayout::member(binary_row, place, arena);
}
}  // namespace

RowKeys::RowKeys(const Definition& view) : columns_(columns_of(view).value()) {
  for (const DataType& column : columns_) readers_.emplace_back(JsonPath{{column.name}});
}

void RowKeys::put_parts(std::span<const uint32_t> order, std::string_view row, std::string* key) {
  arena_.clear();
  for (const uint32_t column : order.first(std::min(order.size(), kKeyColumns))) {
    rows::Value value;
    if (rows::is_binary_row(row))
      value = key_value(row, column, columns_[column], &arena_);
    else
      readers_[column].member(rows::Value::of_json(row), &arena_, &value);
    put_key_part(columns_[column], value, key);
  }
}
}  // namespace rs::views
