// How a csv: sink marks what a reader would otherwise drop or change, and how a csv: source recognizes those marks.
// All of them are valid CSV for other programs (docs/reference/details/tables.md).
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "format/table/dialect.h"

namespace rs {
bool is_formula(std::string_view value);  // True if a spreadsheet would evaluate the cell.
// True for one or more apostrophes before a formula. A sink adds one to these too, so a source can always remove one.
bool is_guarded_formula(std::string_view value);

// A row that would pass for a blank row or for the header is marked as data: its first cell is in quotes that it does
// not need, and its last cell is not. Programs that quote all cells, or only where necessary, never write that.
bool is_marked_row(std::string_view row, CsvDialect dialect);

enum class CellPlace { kFirst, kLater, kOnly };
// Like put_file_cell(). It also quotes a cell that would pass for a comment, a byte-order mark, a blank line, or
// several cells with another separator, and any cell if `quoted` is true.
void put_exact_cell(std::string_view value, CellPlace place, char separator, bool guard, bool quoted, std::string* out);

// Returns the header with its line feed. All names are quoted if it could pass for anything but a header.
std::string exact_header(const std::vector<std::string>& names, char separator, bool guard);
}  // namespace rs
