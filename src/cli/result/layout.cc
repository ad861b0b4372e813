#include "cli/result/layout.h"

#include <algorithm>
#include <optional>

#include "base/check.h"
#include "cli/client/screen.h"
#include "format/table/cells.h"
#include "rows/value/convert.h"

namespace rs {
namespace {
constexpr size_t kColumnGap = 2, kWidestColumn = 100, kNarrowestCutColumn = 6;

// The number of bytes that the first `count` cells take, with their quotes and separators.
size_t length_of_cells(std::string_view line, size_t count) {
  size_t end = 0;
  for (; count > 0 && end < line.size(); --count) {
    // A doubled quote looks like two quoted parts in a row.
    while (end < line.size() && line[end] == kResultDialect.quote)
      end = std::min(line.find(kResultDialect.quote, end + 1), line.size()) + 1;
    end = std::min(line.find(kResultDialect.separator, end), line.size()) + 1;
  }
  return std::min(end, line.size());
}
}  // namespace

std::string quoted_row(std::string_view line, size_t count) {
  RS_CHECK(count > 0, "a table has a column");
  std::vector<std::string_view> reversed;
  for (size_t tab = line.rfind('\t'); tab != line.npos && reversed.size() + 1 < count; tab = line.rfind('\t')) {
    reversed.push_back(line.substr(tab + 1));
    line = line.substr(0, tab);
  }
  std::string row;
  put_cell(line, kResultDialect, &row);
  for (auto cell = reversed.rbegin(); cell != reversed.rend(); ++cell) {
    row += kResultDialect.separator;
    put_cell(*cell, kResultDialect, &row);
  }
  return row;
}

Cells printable_cells(std::string_view line, size_t count) {
  RS_CHECK(count > 0, "a table has a column");
  Cells cells = split_cells(line, kResultDialect);
  if (cells.empty() || cells.size() > count) cells = {std::string(line)};  // A stage has edited the line as text.
  cells.resize(count);
  for (std::string& cell : cells) {
    std::ranges::replace(cell, kCellBreak, '\n');
    cell = printable(cell);
  }
  return cells;
}

std::string row_order_key(std::string_view line, size_t keys) {
  CellReader reader(line, kResultDialect);
  std::string order, scratch;
  std::string_view cell;
  for (size_t i = 0; i < keys && reader.next(&scratch, &cell); ++i)
    rows::put_order_key(rows::Value::of_cell(cell), false, &order);
  return order.append(line.substr(0, length_of_cells(line, keys)));  // The spelling tells null from empty text.
}

std::string abbreviated(std::string_view text, size_t columns) {
  RS_CHECK(columns > 0, "there is room for the ellipsis");
  if (columns_of_text(text) <= columns) return std::string(text);
  std::string start = fitted(text, columns - 1);
  start.erase(start.find_last_not_of(' ') + 1);
  return start + "…";
}

TableLayout::TableLayout(const std::vector<std::string>& names) {
  RS_CHECK(!names.empty(), "a table has a column");
  for (const std::string& name : names) {
    Column& column = columns_.emplace_back(Column{.name = printable(name)});
    column.width = columns_of_text(column.name);
  }
}

void TableLayout::widen(const Cells& row) {
  RS_CHECK(row.size() == columns_.size(), "a row has a cell for each column");
  for (size_t i = 0; i < row.size(); ++i)
    columns_[i].width = std::max(columns_[i].width, std::min(columns_of_text(row[i]), kWidestColumn));
}

void TableLayout::measure(const Cells& row) {
  widen(row);
  for (size_t i = 0; i < row.size(); ++i) {
    Column& column = columns_[i];
    const std::optional<rows::Value> number = rows::as_number(rows::Value::of_cell(row[i]));
    column.has_text |= !number;
    column.has_numbers |= number && !number->is_null();
  }
}

void TableLayout::fit(size_t screen_columns) {
  RS_CHECK(screen_columns > 0, "a screen has a column");
  screen_columns_ = screen_columns;
  size_t total = kColumnGap * (columns_.size() - 1);
  for (const Column& column : columns_) total += column.width;
  const auto spare = [](const Column& column) { return column.is_numeric() ? 0 : column.width; };
  for (; total > screen_columns; --total) {
    Column& widest = *std::ranges::max_element(columns_, {}, spare);
    if (spare(widest) <= kNarrowestCutColumn) break;
    --widest.width;
  }
}

std::string TableLayout::header() const {
  Cells names;
  for (const Column& column : columns_) names.push_back(column.name);
  return line(names);
}

std::string TableLayout::rule() const {
  Cells dashes;
  for (const Column& column : columns_) dashes.emplace_back(column.width, '-');
  return line(dashes);
}

std::string TableLayout::line(const Cells& row) const {
  RS_CHECK(row.size() == columns_.size(), "a row has a cell for each column");
  std::string text;
  for (size_t i = 0; i < row.size(); ++i) {
    const Column& column = columns_[i];
    const std::string cell = screen_columns_ > 0 ? abbreviated(row[i], std::max<size_t>(column.width, 1)) : row[i];
    const size_t padding = column.width - std::min(column.width, columns_of_text(cell));
    text.append(column.is_numeric() ? padding : 0, ' ').append(cell);
    text.append((column.is_numeric() ? 0 : padding) + kColumnGap, ' ');
  }
  text.erase(text.find_last_not_of(' ') + 1);
  return screen_columns_ > 0 ? abbreviated(text, screen_columns_) : text;
}
}  // namespace rs
