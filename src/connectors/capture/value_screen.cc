#include "connectors/capture/value_screen.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "connectors/capture/table_review.h"
#include "format/line_limit.h"
#include "rows/value/characters.h"

namespace rs::postgres {
namespace {
constexpr size_t kRoomInLine = 1024;  // For what differs between the lines of one row, such as the time of a deletion.

// Returns the words that follow "the value of the column".
std::string place_of_value(const SourceTable& table, size_t column, const Cells& row) {
  std::string text = table.columns[column].name;
  for (const uint32_t part : table.key) {
    text.append(part == table.key[0] ? " in the row with " : " and ").append(table.columns[part].name).append(" = ");
    put_cell(table, part, row[part], &text);
  }
  return text;
}

// The key of a row may repeat a byte, which grows to at most six. The server limits the number of columns.
bool may_be_too_long(const Cells& row) {
  size_t bytes = 0;
  for (const Cell& cell : row) bytes += cell.text.size();
  return bytes > kLargestLineLimitBytes / 16;
}
}  // namespace

Status ValueScreen::check_texts(const SourceInput& input, const SourceTable& table, Cells* row) {
  for (size_t column = 0; tables_.has_unchecked_text() && column < row->size(); ++column) {
    if (rows::is_strict_utf8((*row)[column].text)) continue;
    if (!input.nulls_bad_values) {
      const std::string_view advice = kBadValueAdvice;  // No correction takes an event out of the log.
      return table_changed(table, "has bytes that are not UTF-8 in the column " + place_of_value(table, column, *row),
                           std::string(input.table.capture.has_events ? advice.substr(0, advice.find(';')) : advice));
    }
    replace_by_null(table, column, "not UTF-8", row);
  }
  return Ok();
}

bool ValueScreen::make_fit(const SourceInput& input, RowLines* lines, Cells* row) {
  const SourceTable& table = lines->table();
  for (std::string line; may_be_too_long(*row); line.clear()) {
    lines->put_row(*row, &line);
    if (line.size() <= kLargestLineLimitBytes - (input.nulls_bad_values ? kRoomInLine : 0)) break;
    const auto largest = std::ranges::max_element(*row, {}, [](const Cell& cell) { return cell.text.size(); });
    if (!input.nulls_bad_values) return false;
    replace_by_null(table, static_cast<size_t>(largest - row->begin()), "too large", row);
  }
  return true;
}

void ValueScreen::replace_by_null(const SourceTable& table, size_t column, const char* fault, Cells* row) {
  if (noted_.emplace(table.oid, table.columns[column].name).second)
    tables_.note(absl::StrCat(table.text(), " has a value that is ", fault, " in the column ",
                              place_of_value(table, column, *row), "; the job reads such values as null",
                              std::ranges::count(table.key, column) > 0 ? ", and keeps no row without its key" : ""));
  (*row)[column] = Cell();
}
}  // namespace rs::postgres
