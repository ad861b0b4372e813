#include "cli/inspect/row_table.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "cli/dlq/store.h"
#include "engine/errors/quarantine_row.h"
#include "format/table/cells.h"
#include "format/text/scan.h"
#include "re2/re2.h"
#include "storage/start.h"

namespace rs {
namespace {
using TableCell = std::optional<std::string>;
using TableRow = std::vector<TableCell>;

struct ParsedTable {
  const char* format = "columns";
  std::vector<std::string> columns = {};
  std::vector<TableRow> rows = {};  // A row may end before the last column.
};

std::string with_line_feeds(std::string_view text) {
  std::string restored(text);
  std::ranges::replace(restored, kCellBreak, '\n');
  return restored;
}

std::vector<std::string_view> lines_in(std::string_view text) {
  RS_CHECK(text.empty() || text.back() == '\n', "the lines are complete");
  std::vector<std::string_view> lines;
  for_each_line(text, [&](std::string_view line) { lines.push_back(line); });
  return lines;
}

ParsedTable parse_plain_lines(std::string_view text) {
  ParsedTable table{"lines", {"line"}};
  for (const std::string_view line : lines_in(text)) table.rows.push_back({with_line_feeds(line)});
  return table;
}

std::optional<ParsedTable> parse_totals(const RowShape& shape, std::string_view text) {
  RS_CHECK(shape.columns.size() == 2, "a total has a key and a number");
  ParsedTable table{.columns = shape.columns};
  for (const std::string_view line : lines_in(text)) {
    const size_t tab = line.rfind('\t');
    if (tab == line.npos) return std::nullopt;
    table.rows.push_back({with_line_feeds(line.substr(0, tab)), std::string(line.substr(tab + 1))});
  }
  return table;
}

// A csv: sink writes headers, and line feeds within quoted cells.
std::optional<ParsedTable> parse_cells(const RowShape& shape, std::string_view text, bool has_headers) {
  constexpr size_t kMaxRecordLines = 100;
  ParsedTable table{.columns = shape.columns};
  const std::vector<std::string_view> lines = lines_in(text);
  for (size_t i = 0; i < lines.size(); ++i) {
    std::string record(lines[i]);
    std::vector<std::string> cells = split_cells(record, shape.dialect);
    size_t last = i;
    while (cells.empty() && last + 1 < std::min(lines.size(), i + kMaxRecordLines))
      cells = split_cells(record.append(1, '\n').append(lines[++last]), shape.dialect);
    if (cells.empty()) continue;  // The text begins or ends within this record.
    i = last;
    if (cells.size() > shape.columns.size()) return std::nullopt;
    if (has_headers && cells == shape.columns) continue;
    TableRow& row = table.rows.emplace_back();
    for (const std::string& cell : cells) row.push_back(cell.empty() ? TableCell() : with_line_feeds(cell));
  }
  return table;
}

// The names and values of a valid JSON object in turn, as they are written, so that numbers keep their digits.
std::vector<std::string_view> member_texts(std::string_view object) {
  std::vector<std::string_view> texts;
  size_t depth = 0, begin = 0;
  bool in_string = false;
  for (size_t i = 0; i < object.size(); ++i) {
    const char c = object[i];
    if (in_string && c == '\\') ++i;
    if (c == '"') in_string = !in_string;
    if (in_string) continue;
    if (depth == 1 && (c == ':' || c == ',' || c == '}')) {
      const absl::string_view text = absl::StripAsciiWhitespace(absl::string_view(object.data() + begin, i - begin));
      if (!text.empty()) texts.emplace_back(text.data(), text.size());
      begin = i + 1;
    }
    if ((c == '{' || c == '[') && depth++ == 0) begin = i + 1;
    if (c == '}' || c == ']') --depth;
  }
  RS_CHECK(texts.size() % 2 == 0, "each member has a name and a value");
  return texts;
}

// A sink with types= writes NaN and the infinities, which JSON lacks.
bool is_valid_record(std::string_view line) {
  static const RE2 non_finite(R"(([:,\[])(?:NaN|-?Infinity))");
  std::string finite(line);
  RE2::GlobalReplace(&finite, non_finite, R"(\1null)");
  return Json::accept(finite);
}

TableCell json_cell(std::string_view value) {
  if (value == "null") return std::nullopt;
  return value.starts_with('"') ? read_json(value).get<std::string>() : std::string(value);
}

std::optional<ParsedTable> parse_records(std::string_view text, size_t most_columns) {
  ParsedTable table{"json"};
  for (const std::string_view line : lines_in(text)) {
    if (line.find_first_not_of(" \t\r") == line.npos) continue;
    const std::optional<RecordCells> cells = record_cells(line);
    if (!cells) return std::nullopt;
    TableRow& row = table.rows.emplace_back();
    for (const auto& [name, value] : *cells) {
      const auto column = static_cast<size_t>(std::ranges::find(table.columns, name) - table.columns.begin());
      if (column == most_columns) continue;
      if (column == table.columns.size()) table.columns.push_back(name);
      row.resize(std::max(row.size(), column + 1));
      row[column] = value;
    }
  }
  return table;
}

ParsedTable parse_table(const RowShape& shape, std::string_view text, bool has_headers) {
  std::optional<ParsedTable> table;
  if (shape.format == RowShape::Format::kCells) table = parse_cells(shape, text, has_headers);
  if (shape.format == RowShape::Format::kTotals) table = parse_totals(shape, text);
  if (shape.format == RowShape::Format::kJson)
    table = parse_records(text, std::max(kMaxJsonColumns, shape.columns.size()));
  if (!table) return parse_plain_lines(text);
  for (TableRow& row : table->rows) row.resize(table->columns.size());
  return *std::move(table);
}

void keep_latest_by_key(const std::vector<bool>& is_key, std::vector<TableRow>* rows) {
  std::set<TableRow> seen;
  std::ranges::reverse(*rows);
  std::erase_if(*rows, [&](TableRow key) {
    for (size_t i = 0; i < key.size(); ++i)
      if (!is_key[i]) key[i].reset();
    return !seen.insert(std::move(key)).second;
  });
  std::ranges::reverse(*rows);
}

// Leading zeros make a code, such as that of a postal area.
bool is_plain_number(const std::string& text) {
  double number = 0;
  return text.find_first_not_of("0123456789+-.eE") == text.npos && absl::SimpleAtod(text, &number) &&
         std::isfinite(number) && !(text.starts_with('0') && absl::ascii_isdigit(text[1]));
}

const char* type_of_column(const std::vector<TableRow>& rows, size_t column) {
  bool any = false, numbers = true, times = true;
  for (const TableRow& row : rows) {
    if (!row[column]) continue;
    any = true;
    numbers = numbers && is_plain_number(*row[column]);
    times = times && storage::parse_time_ns(*row[column]).has_value();
  }
  return any && numbers ? "number" : any && times ? "time" : "text";
}

Json table_json(const RowShape& shape, ParsedTable table, size_t most_rows, bool latest_by_key) {
  RS_CHECK(shape.keys.size() <= shape.columns.size(), "the keys are columns");
  const bool is_plain = table.format == std::string_view("lines");
  std::vector<bool> is_key;
  for (const std::string& name : table.columns) is_key.push_back(!is_plain && std::ranges::count(shape.keys, name) > 0);
  const bool has_keys = !is_plain && std::cmp_equal(std::ranges::count(is_key, true), shape.keys.size());
  if (latest_by_key && shape.has_whole_key && has_keys) keep_latest_by_key(is_key, &table.rows);
  const bool has_more = table.rows.size() > most_rows;
  if (has_more) table.rows.erase(table.rows.begin(), table.rows.end() - static_cast<std::ptrdiff_t>(most_rows));

  Json json = {{"format", table.format}, {"columns", Json::array()}, {"rows", Json::array()}, {"more", has_more}};
  for (size_t i = 0; i < table.columns.size(); ++i) {
    json["columns"].push_back(
        {{"name", table.columns[i]}, {"type", is_plain ? "text" : type_of_column(table.rows, i)}});
    if (is_key[i]) json["columns"].back()["key"] = true;
  }
  for (const TableRow& row : table.rows) {
    Json& cells = json["rows"].emplace_back(Json::array());
    for (const TableCell& cell : row) cells.push_back(cell ? Json(*cell) : Json());
  }
  const auto start = std::ranges::find(table.columns, "window_start"),
             end = std::ranges::find(table.columns, "window_end");
  if (start == table.columns.end() && end == table.columns.end()) return json;
  // A job may have dropped one of the two bounds.
  json["window"] = {{"start", (start != table.columns.end() ? start : end) - table.columns.begin()},
                    {"end", (end != table.columns.end() ? end : start) - table.columns.begin()}};
  return json;
}
}  // namespace

Json row_table(const RowShape& shape, std::string_view lines, size_t most_rows, bool latest_by_key) {
  return table_json(shape, parse_table(shape, lines, true), most_rows, latest_by_key);
}

Json preview_table(const RowShape& shape, std::string_view lines) {
  ParsedTable table = parse_table(shape, lines, false);
  if (table.columns.empty() && table.rows.empty()) table.columns = shape.columns;
  return table_json(shape, std::move(table), SIZE_MAX, false);
}

Json current_table(const RowShape& shape, std::string_view lines, bool has_more) {
  RS_CHECK(shape.format != RowShape::Format::kLines, "rows with weights have a shape");
  Json table = row_table(shape, lines, SIZE_MAX);
  table.update({{"current", true}, {"more", has_more}});
  return table;
}

Json quarantine_rows(std::string_view lines, bool late) {
  Json rows = Json::array();
  for (const std::string_view line : lines_in(lines)) {
    const std::optional<QuarantineRow> row = parse_quarantine_row(line);
    if (!row || is_late(*row) != late) continue;
    rows.push_back({{"place", row->place},
                    {"code", absl::StrCat("RS", absl::Dec(row->code, absl::kZeroPad4))},
                    {"reason", row->reason},
                    {"line", with_line_feeds(row->line)}});
    if (!row->last_words.empty()) rows.back()["stderr"] = row->last_words;
  }
  return rows;
}

std::optional<RecordCells> record_cells(std::string_view line) {
  const size_t first = line.find_first_not_of(" \t\r");
  if (first == line.npos || line[first] != '{' || line.find('\0') != line.npos || !is_valid_record(line))
    return std::nullopt;
  const std::vector<std::string_view> texts = member_texts(line);
  RecordCells cells;
  for (size_t i = 0; i < texts.size(); i += 2)
    cells.emplace_back(json_cell(texts[i]).value_or(""), json_cell(texts[i + 1]));
  return cells;
}
}  // namespace rs
