#include "plan/sample/doubtful_rows.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "format/table/cells.h"
#include "format/text/regex.h"
#include "plan/sample/spelled_values.h"
#include "rows/value/convert.h"

namespace rs {
namespace {
// The reader stops at such a row unless all names are single letters. Those are data if they occur in other rows too.
std::string note_of_second_header(const std::string& file, const CsvShape& shape) {
  const auto is_letter = [](const std::string& name) { return name.size() == 1; };
  if (shape.header_line == 0 || shape.names.size() < 2 || !std::ranges::all_of(shape.names, is_letter)) return "";
  const std::vector<std::string>* header = nullptr;
  for (const std::vector<std::string>& row : shape.rows) {
    if (std::ranges::is_permutation(row, shape.names)) {
      header = &row;
    } else if (std::ranges::find_first_of(row, shape.names) != row.end()) {
      return "";
    }
  }
  if (header == nullptr || header == &shape.rows.back()) return "";
  return absl::Substitute(
      "$0 has the row $1, which is read as data; if it is a second header, name the files separately instead of "
      "concatenating them: csv:A csv:B",
      file, absl::StrJoin(*header, ","));
}

// With these options, the query cannot tell an empty cell from one that a row or a file lacks.
bool makes_empty_texts_null(const TableWords& options) {
  return options.contains(kSampledNulls) && (options.contains("ragged") || options.contains("unite")) &&
         !options.at(kSampledNulls).empty() && std::ranges::count(split_cells(options.at(kSampledNulls), {}), "") == 0;
}

bool has_empty_text(const TableWords& options, const CsvShape& shape, size_t column) {
  const std::vector<std::string> nulls = split_cells(options.at(kSampledNulls), {});
  bool has_empty = false, has_word = false;
  for (const std::vector<std::string>& row : shape.rows) {
    if (column >= row.size() || std::ranges::count(nulls, row[column]) > 0) continue;
    has_empty |= row[column].empty();
    has_word = has_word || rows::recognize(rows::Value::of_cell(row[column])).type >= rows::Type::kText;
  }
  return has_empty && has_word;
}
}  // namespace

void note_doubtful_rows(const TableWords& options, const std::vector<std::string>& wanted, const std::string& file,
                        const CsvShape& shape, std::vector<std::string>* notes) {
  const auto add = [notes](std::string note) {
    if (!note.empty() && std::ranges::count(*notes, note) == 0) notes->push_back(std::move(note));
  };
  add(note_of_second_header(file, shape));
  if (!makes_empty_texts_null(options)) return;
  for (size_t column = 0; column < shape.names.size(); ++column)
    if (std::ranges::count(wanted, shape.names[column]) > 0 && has_empty_text(options, shape, column))
      add(absl::Substitute(
          "with null_padding or union_by_name, the empty cells of `$0` are null although nullstr lacks ''; add '' to "
          "nullstr, and write coalesce($0, '') if you want the empty text",
          shape.names[column]));
}

void note_totals(const std::string& file, std::string_view end, std::vector<std::string>* notes) {
  end = end.substr(0, end.find_last_not_of("\r\n,;\t| ") + 1);
  const size_t line_break = end.find_last_of("\r\n");
  const Regex label(R"((?i)^[,;\t|" ]*((grand )?total[se]?|totaal|sum(me|ma|a)?|gesamt\w*)[:" ]*[,;\t|])",
                    Regex::Prefer::kFirst);
  if (line_break != end.npos && label.matches(end.substr(line_break + 1)))
    notes->push_back(file + " seems to end with a row of totals, which counts as data unless a `where` excludes it");
}
}  // namespace rs
