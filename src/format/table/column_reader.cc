#include "format/table/column_reader.h"

#include <algorithm>

#include "base/check.h"
#include "format/table/cells.h"
#include "format/text/field.h"

namespace rs {
ColumnReader::ColumnReader(const std::vector<TableColumn>& columns, CsvDialect in, CsvDialect out)
    : columns_(columns), in_(in), out_(out) {
  for (const TableColumn& column : columns) {
    RS_CHECK((column.number == 0) != column.path.empty(), "a column has a number or a path");
    if (column.number == 0) json_.emplace_back(column.path, JsonField::Use::kCell);
    cells_.resize(std::max<size_t>(cells_.size(), column.number));
  }
  scratch_.resize(cells_.size());
}

bool ColumnReader::read(std::string_view line, std::string_view* row) {
  CellReader reader(line, in_);
  size_t first = cells_.size();
  for (const TableColumn& column : columns_) first = std::min<size_t>(first, column.number - 1);
  reader.skip(first, &row_);
  for (size_t i = first; i < cells_.size(); ++i)
    if (!reader.next(&scratch_[i], &cells_[i])) cells_[i] = {};
  failed_ = nullptr;
  if (reader.broken()) return false;
  row_.clear();
  size_t paths = 0;
  for (const TableColumn& column : columns_) {
    const std::optional<std::string_view> cell =
        column.number > 0 ? cells_[column.number - 1] : json_[paths++].read(line);
    if (!cell) {
      failed_ = &json_[paths - 1];
      return false;
    }
    *row = *cell;
    if (columns_.size() == 1 && !needs_quotes(*cell, out_)) return true;
    if (&column != columns_.data()) row_ += out_.separator;
    put_cell(*cell, out_, &row_);
  }
  *row = row_;
  return true;
}

Status ColumnReader::broken(std::string_view line) const {
  return failed_ ? broken_json(*failed_, line) : broken_csv(line);
}
}  // namespace rs
