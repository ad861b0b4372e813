// Finds the few lines of a table that need a closer look, in one pass over a block of whole lines. Each function
// replaces *lines with views into `text`, in order and without their line feeds. It may report more lines than needed.
#pragma once
#include <string_view>
#include <vector>

#include "format/table/dialect.h"

namespace rs {
using LineViews = std::vector<std::string_view>;

// The lines with a carriage return, a byte outside ASCII or, if `backslashes` is true, a backslash.
// With `apostrophes`, also those that have one.
void find_lines_to_convert(std::string_view text, bool backslashes, LineViews* lines, bool apostrophes = false);
// The lines of JSON that have such a byte, or in which an object may directly follow another.
void find_glued_json(std::string_view text, LineViews* lines);
// Those lines, and also the ones that do not run from { to } or that may have objects with a comma between them.
void find_irregular_json(std::string_view text, LineViews* lines);
// The rows of `dialect` that put_file_cell() may change by more than their separator.
void find_rows_to_rewrite(std::string_view text, CsvDialect dialect, char separator, LineViews* lines);
// Returns the size of the leading cells, each with its separator, that need no rewriting if the separator stays.
size_t copyable_prefix(std::string_view row, CsvDialect dialect);
}  // namespace rs
