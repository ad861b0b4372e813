// Lays out rows of data as aligned columns for a terminal. Pure.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace rs {
using Cells = std::vector<std::string>;

// Rewrites a line whose cells are never quoted in kResultDialect. Surplus tabs are taken to be part of its first cell.
std::string quoted_row(std::string_view line, size_t count);

// The cells of a line in kResultDialect, as text that is safe to print. There are always `count` of them.
Cells printable_cells(std::string_view line, size_t count);

// Bytes whose order is that of the values in the first `keys` cells. They are equal only if those cells are.
std::string row_order_key(std::string_view line, size_t keys);

// Columns of numbers are aligned to the right, and all others to the left.
class TableLayout {
 public:
  explicit TableLayout(const std::vector<std::string>& names);
  size_t size() const { return columns_.size(); }

  // Widens the columns for this row. Beyond 100 characters, a cell shifts the rest of its row instead.
  void measure(const Cells& row);
  void widen(const Cells& row);  // The same for a row that has no say in the alignment.
  // From now on, lines are at most this wide. The widest columns of text are cut first.
  void fit(size_t screen_columns);

  // Without a line feed.
  std::string header() const;
  std::string rule() const;  // Dashes under each column.
  std::string line(const Cells& row) const;

 private:
  struct Column {
    std::string name;
    size_t width = 0;
    bool has_numbers = false, has_text = false;
    bool is_numeric() const { return has_numbers && !has_text; }
  };
  std::vector<Column> columns_;
  size_t screen_columns_ = 0;  // 0: nothing is cut.
};

// The text, or its beginning and an ellipsis if it is wider than `columns`.
std::string abbreviated(std::string_view text, size_t columns);
}  // namespace rs
