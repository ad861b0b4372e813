// What the rows of a source need, beyond their dialect, to become the rows that stages see. Values only.
#pragma once
#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace rs {
constexpr uint32_t kAbsentColumn = UINT32_MAX;  // In RowSyntax::orders: the file lacks this column.
constexpr char kAnyDirectories[] = "*";         // For JSON of which no file existed when the job first started.

struct RowSyntax {
  char comment = '\0';  // Lines that start with it are comments.
  // The comments were detected, not declared. A line that also fits the table is refused instead of being dropped.
  bool guessed_comment = false;
  bool backslashes = false;  // A backslash escapes a quote, a separator or another backslash.
  bool glued = false;        // Objects of JSON may lack their opening brace (RecordLayout::Kind::kGluedJson).
  // For each file, the position in the file of each column of the table. Empty where the order is the table's.
  std::vector<std::vector<uint32_t>> orders = {};
  std::vector<std::string> skipped = {};  // The title and header lines of a live table, dropped wherever they recur.
  // Only the form ReadLogTable stores these two (format/table/log_fields.h).
  bool spaces = false;      // Runs of spaces separate the cells of the input. Stages see tabs instead.
  bool has_fields = false;  // A #Fields: line names the columns, so a later one must name the same.
  // The columns that directories add to each row, in the notation of format/data_type.h, or kAnyDirectories.
  std::string directories = {};
  bool lacks_columns() const {
    return std::ranges::any_of(orders, [](const auto& order) { return std::ranges::count(order, kAbsentColumn) > 0; });
  }
  bool is_log() const { return spaces || has_fields; }
};
template <class Fields>
void fields_of(RowSyntax& syntax, Fields& f) {
  f(syntax.comment, syntax.guessed_comment, syntax.backslashes, syntax.glued, syntax.orders, syntax.skipped);
}
}  // namespace rs
