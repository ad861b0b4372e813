#include "views/fractions.h"

#include <cmath>

#include "rows/formats/binary_row.h"
#include "rows/formats/postgres_text.h"

namespace rs::views {
Fractions::Fractions(std::span<const DataType> columns) {
  for (size_t place = 0; place < columns.size(); ++place) {
    const DataType& column = columns[place];
    const bool is_sent_as_numeric = column.kind == DataType::Kind::kUint64 || column.kind == DataType::Kind::kInt128;
    if (column.is_integer() && !is_sent_as_numeric) columns_.try_emplace(place, column.name);
  }
}

bool Fractions::count_value(const rows::Value& value, int64_t weight, Column* column) {
  if (!value.is_number()) return false;
  const double number = rows::signed_double(value);
  if (number == std::trunc(number)) return false;
  column->fractions += weight;
  return true;
}

bool Fractions::count(std::string_view row, int64_t weight) {
  if (columns_.empty()) return false;
  bool has_one = false;
  arena_.clear();
  if (!rows::is_binary_row(row)) {
    if (row.find('.') == std::string_view::npos && row.find("e-") == std::string_view::npos) return false;
    for (auto& [place, column] : columns_) {
      rows::Value value;
      column.reader.member(rows::Value::of_json(row), &arena_, &value);
      has_one |= count_value(value, weight, &column);
    }
    return has_one;
  }
  rows::BinaryCell cell;
  for (rows::BinaryCellReader reader(row); reader.next(&cell) && cell.place <= columns_.rbegin()->first;) {
    if (cell.tag == rows::kNumberCell || (cell.tag >= rows::kDateCell && cell.tag < rows::kTokenCell)) continue;
    if (const auto found = columns_.find(cell.place); found != columns_.end())
      has_one |= count_value(rows::value_of_cell(cell, &arena_), weight, &found->second);
  }
  return has_one;
}

void Fractions::take_counts(const Fractions& former) {
  for (auto& [place, column] : columns_) column.fractions = former.columns_.at(place).fractions;
}

std::string Fractions::message() const {
  for (const auto& [place, column] : columns_)
    if (column.fractions > 0)
      return "the column " + column.name +
             " has a type of whole numbers, but has got a fraction; cast the column to double precision or numeric "
             "with CREATE OR REPLACE, which keeps its totals";
  return "";
}
}  // namespace rs::views
