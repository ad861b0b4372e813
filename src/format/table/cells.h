// Reading and writing the cells of one row of a table.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "format/table/dialect.h"

namespace rs {
inline std::string_view without_spaces(std::string_view text) {
  while (text.starts_with(' ')) text.remove_prefix(1);
  while (text.ends_with(' ')) text.remove_suffix(1);
  return text;
}

// Spaces around a cell don't belong to it, and a quote counts only where a cell begins. An empty row has one cell.
class CellReader {
 public:
  CellReader(std::string_view row, CsvDialect dialect) : at_(row.data()), end_(at_ + row.size()), dialect_(dialect) {}

  // Returns false behind the last cell, or at a broken one. The value lies in the row or in *scratch.
  bool next(std::string* scratch, std::string_view* value) {
    if (!more_) return false;
    const char* at = at_;
    while (at != end_ && *at == ' ') ++at;
    if (at != end_ && *at == dialect_.quote && *at != '\0') return quoted(at + 1, scratch, value);
    const char* const begin = at;
    while (at != end_ && *at != dialect_.separator) ++at;
    more_ = at != end_;
    at_ = at + more_;
    while (at != begin && at[-1] == ' ') --at;
    *value = {begin, at};
    return true;
  }
  // Steps over up to `cells` cells, faster than next() does, and returns how many there were.
  size_t skip(size_t cells, std::string* scratch);
  bool broken() const { return broken_; }  // A quote was not closed, or text followed the closing one.

 private:
  bool quoted(const char* begin, std::string* scratch, std::string_view* value);

  const char* at_;
  const char* const end_;
  const CsvDialect dialect_;
  bool more_ = true, broken_ = false;
};
std::vector<std::string> split_cells(std::string_view row, CsvDialect dialect);  // Empty if the row is broken.

bool needs_quotes(std::string_view value, CsvDialect dialect);  // True if CellReader would not give it back without.
void put_cell(std::string_view value, CsvDialect dialect, std::string* out);

// A cell for other programs, quoted as RFC 4180 says. With `guard`, text that a spreadsheet would run as a formula
// gets an apostrophe before it.
void put_file_cell(std::string_view value, char separator, bool guard, std::string* out);

// Appends a row in which a backslash escapes quotes, separators and backslashes, in the form that CellReader reads. A
// backslash before any other byte stays. A row with broken quotes is still broken afterwards.
void put_without_escapes(std::string_view row, CsvDialect dialect, std::string* out);

std::string separator_name(char separator);  // As the option separator= spells it.

void put_as_utf8(std::string_view row, Encoding encoding, std::string* out);
}  // namespace rs
