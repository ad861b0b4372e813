#include "plan/sample/csv_shape.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "format/table/cell_number.h"
#include "format/table/cells.h"
#include "format/table/log_fields.h"
#include "format/table/marks.h"
#include "format/table/record_view.h"
#include "format/text/field.h"
#include "format/text/scan.h"
#include "plan/sample/log_shape.h"
#include "rows/time/ambiguous_times.h"
#include "rows/value/address.h"

namespace rs {
namespace {
constexpr std::string_view kSeparators = ",;\t|";
constexpr size_t kMostTitleRows = 50;

struct SampleRow {
  std::vector<std::string> cells;  // None if its quotes are broken.
  size_t used = 0;                 // Cells up to the last one that is not empty.
  uint64_t line = 0, begin = 0, end = 0;
  bool marked = false;            // It starts with the comment character.
  bool prose = false;             // A space, the same character or nothing follows that.
  bool quoted = false;            // All of its cells are in double quotes.
  bool has_spare_quotes = false;  // It is quoted, although one of its cells does not need that.
};

// The sample as it looks with one separator.
struct Reading {
  RecordLayout layout;
  std::vector<SampleRow> rows;     // Without blank ones and comments.
  std::vector<uint64_t> comments;  // The numbers of their lines.
  size_t width = 0;                // The commonest number of cells.
  size_t first = 0;                // The header, or the first row of data if there is none.
  size_t named = 0;                // How many of the job's names stand in that row.
  double even = 0;                 // The share of rows from there on that have that width.
  auto rank() const { return std::tuple(named, width > 1 && even >= 0.5, even); }
};

bool reads_as(const std::string& cell, DecimalMark mark) {
  aggregate::Decimal number;
  return parse_cell_number(cell, mark, &number) == aggregate::NumberFault::kNone;
}
bool is_numeric(const std::string& cell) {
  return reads_as(cell, DecimalMark::kPoint) || reads_as(cell, DecimalMark::kComma);
}

std::string as_name(const std::string& cell) {
  return std::string(without_spaces(absl::StrReplaceAll(cell, {{"\r", ""}, {"\v", " "}, {"\u00a0", " "}})));
}

std::string all_quoted(const std::vector<std::string>& cells, char separator) {
  std::string row;
  for (const std::string& cell : cells) {
    if (!row.empty()) row += separator;
    put_exact_cell(cell, CellPlace::kLater, separator, false, true, &row);
  }
  return row;
}

bool may_hold_numeric_dates(std::span<const SampleRow> rows, size_t column) {
  bool found = false;
  for (const SampleRow& row : rows) {
    if (column >= row.cells.size() || row.cells[column].empty()) continue;
    const rows::NumericDate date = rows::date_in_number(row.cells[column]);
    if (date != rows::NumericDate::kDayNumber && date != rows::NumericDate::kShort) return false;
    found = true;
  }
  return found;
}

class ShapeFinder {
 public:
  ShapeFinder(const TableSample& sample, const TableOptions& options, const std::vector<std::string>& wanted)
      : sample_(sample), options_(options), wanted_(wanted) {}

  StatusOr<CsvShape> find() {
    skip_preamble();
    StatusOr<Reading> reading = best_reading();
    if (!reading.ok()) return reading.status();
    const StatusOr<bool> header = has_header(*reading);
    if (!header.ok()) return header.status();
    const SampleRow& first = reading->rows[reading->first];
    const bool sure = reading->named > 0 || has_text_above_numbers(*reading);
    const SampleRow* const above = reading->first > 0 ? &first - 1 : nullptr;
    if (quotes_may_be_text(*reading))
      return unclear("quoted cells contain line breaks, but the rows are also valid if quotes are ordinary text",
                     "quote=double, or quote=none");
    if (above != nullptr && (!*header || (!sure && above->cells.size() > 1 && above->end == first.begin)))
      return unclear(
          absl::StrCat("line ", reading->rows[0].line, " has ", reading->rows[0].used, " cells and most rows have ",
                       reading->width, ", so it may be a title, the header or data"),
          "header=N, or header=none; in a comma-separated file, quote numbers that contain a comma");
    CsvShape shape{reading->layout, *header ? first.line : 0, reading->first > 0, names(*reading, *header)};
    shape.header_is_sure = sure;
    shape.spaces = options_.syntax.spaces;
    shape.layout.offset = *header ? first.end : first.begin;
    RS_CHECK(!shape.names.empty(), "a table has a column");
    RS_CHECK(shape.layout.offset <= sample_.text.size(), "the rows begin within the sample");
    shape.marks.resize(shape.names.size());
    for (const SampleRow& row : std::span(reading->rows).subspan(reading->first + *header)) {
      for (size_t i = 0; i < std::min(row.cells.size(), shape.marks.size()); ++i) {
        const bool point = reads_as(row.cells[i], DecimalMark::kPoint),
                   comma = reads_as(row.cells[i], DecimalMark::kComma);
        shape.marks[i].point |= point && !comma;
        const bool is_address =
            comma && !point && options_.rules->has_one_decimal_mark && rows::parse_ip_address(row.cells[i]).has_value();
        shape.marks[i].comma |= comma && !point && !is_address;
      }
    }
    count_rows(*reading, *header, &shape);
    const std::vector<std::string> repeated_header = *header ? first.cells : std::vector<std::string>();
    for (SampleRow& row : std::span(reading->rows).subspan(reading->first + *header))
      if ((options_.ragged || row.cells.size() == reading->width) && row.cells != repeated_header)
        shape.rows.push_back(std::move(row.cells));
    return shape;
  }

 private:
  void count_rows(const Reading& reading, bool header, CsvShape* shape) const {
    const std::span rows = std::span(reading.rows).subspan(reading.first + (header ? 1 : 0));
    const auto fits = [&](const SampleRow& row) { return row.cells.size() == reading.width; };
    for (const SampleRow& row : rows) shape->misfit_bytes += fits(row) ? 0 : row.end - row.begin;
    std::map<size_t, size_t> widths;
    for (const SampleRow& row : rows) ++widths[row.cells.size()];
    const auto commonest =
        std::ranges::max_element(widths, {}, [](const auto& width) { return std::pair(width.second, width.first); });
    shape->row_width = commonest == widths.end() ? 0 : commonest->first;
    shape->is_even = widths.size() == 1;
    for (size_t i = 0; i < shape->names.size(); ++i)
      if (may_hold_numeric_dates(rows, i)) shape->numeric_dates.push_back(shape->names[i]);
    if (options_.comment) return;
    const auto below = std::ranges::upper_bound(reading.comments, reading.rows[reading.first].line);
    shape->comments_above = below != reading.comments.begin();
    shape->comment_line = below != reading.comments.end() ? *below : 0;
    shape->doubtful_is_prose = std::ranges::any_of(rows, &SampleRow::prose);
    const auto marked = std::ranges::count_if(rows, &SampleRow::marked);
    if (marked > 0 && (marked * 2 <= std::ssize(rows) || shape->doubtful_is_prose || shape->comment_line > 0))
      shape->doubtful_line = std::ranges::find_if(rows, &SampleRow::marked)->line;
  }

  Status unclear(const std::string& what, const std::string& options) const {
    return make_error(ErrorId::kTableUnclear, sample_.name + ": " + what,
                      {{"next", "specify it: csv:FILE " + options}});
  }

  // Steps over the byte-order mark, Excel's line `sep=;`, and the lines above a header whose place is given.
  void skip_preamble() {
    const std::string_view text = sample_.text;
    size_t lone_crs = 0;
    const bool knows_quotes = options_.rules->recognizes_exact_csv && options_.quote.value_or('"') == '"';
    bool in_quotes = false;  // A CR within a quoted cell says nothing about the ends of rows.
    for (size_t at = 0; at < text.size(); ++at) {
      in_quotes ^= knows_quotes && text[at] == '"';
      lone_crs += text[at] == '\r' && !in_quotes && !text.substr(at).starts_with("\r\n");
    }
    start_.comment = options_.comment.value_or('\0');
    start_.backslashes = options_.backslashes.value_or(false);
    start_.cr_ends_rows = lone_crs > count_newlines(text);
    start_.offset = text.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
    const std::string_view rest = text.substr(start_.offset);
    const bool declares =
        rest.starts_with("sep=") && rest.find_first_of("\r\n") == 5 && kSeparators.find(rest[4]) != text.npos;
    if (declares && !options_.separator) options_.separator = rest[4];
    const uint64_t line = std::max<uint64_t>(options_.header.value_or(1), declares ? 2 : 1);
    for (; first_line_ < line && start_.offset < text.size(); ++first_line_)
      start_.offset = std::min(text.find(start_.cr_ends_rows ? '\r' : '\n', start_.offset), text.size() - 1) + 1;
  }

  std::vector<SampleRow> rows_of(const RecordLayout& layout) const {
    std::string text = sample_.text;
    RecordScanner(layout).rewrite(text);
    std::vector<SampleRow> rows;
    uint64_t line = first_line_;
    for (size_t begin = layout.offset, end = 0; begin < text.size(); begin = end) {
      end = line_end(text, begin);
      if (text[end - 1] != '\n' && !sample_.whole) break;
      std::string record;
      put_as_utf8(std::string_view(text).substr(begin, end - begin), options_.encoding, &record);
      record.erase(record.find_last_not_of("\r\n") + 1);
      if (layout.backslashes && !record.starts_with(layout.comment))
        put_without_escapes(std::exchange(record, ""), layout.dialect, &record);
      if (options_.syntax.spaces) separate_by_tabs(std::string(record), 0, &record);
      SampleRow row{split_cells(record, layout.dialect), 0, line, begin, end};
      const char mark = options_.comment.value_or('#');
      row.marked = mark != '\0' && text[begin] == mark;
      row.prose = row.marked && (record.size() == 1 || record[1] == ' ' || record[1] == mark);
      line += 1 + std::ranges::count(record, kCellBreak);
      row.quoted = record.starts_with('"') && record == all_quoted(row.cells, layout.dialect.separator);
      row.has_spare_quotes = row.quoted && !std::ranges::all_of(row.cells, [&](const std::string& cell) {
                               return needs_quotes(cell, layout.dialect);
                             });
      for (std::string& cell : row.cells)
        if (options_.rules->recognizes_exact_csv && options_.guards_formulas && layout.dialect.quote == '"' &&
            is_guarded_formula(cell))
          cell.erase(0, 1);
      row.used = row.cells.size();
      while (row.used > 0 && row.cells[row.used - 1].empty()) --row.used;
      const bool is_marked = options_.rules->recognizes_exact_csv && is_marked_row(record, layout.dialect);
      if (!is_blank_line(record) && (row.used > 0 || row.cells.empty() || is_marked)) rows.push_back(std::move(row));
    }
    return rows;
  }

  size_t names_in(const SampleRow& row) const {
    if (!options_.columns.empty() || wanted_.empty()) return 0;
    std::set<std::string> names;
    for (const std::string& cell : row.cells) names.insert(absl::AsciiStrToLower(as_name(cell)));
    return std::ranges::count_if(wanted_,
                                 [&](const std::string& name) { return names.contains(absl::AsciiStrToLower(name)); });
  }

  // The row with most of the job's names, or else the first one that is no title. A title is a comment, or is narrower
  // than the table; if separators pad it to the full width, it fills half of the cells at most.
  size_t first_row(const Reading& reading) const {
    if (options_.header || !options_.columns.empty()) return 0;
    const std::span rows = std::span(reading.rows).first(std::min(reading.rows.size(), kMostTitleRows + 1));
    size_t used = 0;
    for (const SampleRow& row : rows)
      if (row.cells.size() == reading.width) used = std::max(used, row.used);
    const auto is_title = [&](const SampleRow& row) {
      if (row.cells.size() == reading.width) return row.used * 2 <= used;
      return row.used < used || row.cells.empty() || row.cells[0].starts_with('#');
    };
    // A row of data may hold a name too. So from the first numbers on, only a row of texts can win, by the first names.
    size_t best = 0;
    const auto rank = [&](size_t row) { return std::pair(names_in(rows[row]), !is_title(rows[row])); };
    bool below_full_row = false, in_data = false;
    for (size_t row = 1; row < rows.size(); ++row) {
      const bool has_numbers = std::ranges::any_of(rows[row].cells, is_numeric);
      below_full_row |= !is_title(rows[row - 1]);
      in_data |= below_full_row && has_numbers;
      if (in_data && (has_numbers || rank(best).first > 0)) continue;
      if (rank(row) > rank(best)) best = row;
    }
    return best;
  }

  // The last comment above the rows may be their header, as in `# time,value`.
  bool is_commented_header(const Reading& reading, size_t index) const {
    const SampleRow& row = reading.rows[index];
    if (row.cells.size() != reading.width || !options_.columns.empty() || options_.header) return false;
    if (index + 1 == reading.rows.size()) return !options_.comment;
    const SampleRow& next = reading.rows[index + 1];
    return names_in(row) > names_in(next) || (!options_.comment && std::ranges::any_of(next.cells, is_numeric));
  }

  // Unless an option declares comments, a marked line among the rows stays if it has their width.
  void drop_comments(Reading* reading) const {
    std::vector<SampleRow>& rows = reading->rows;
    const auto is_comment = [&](const SampleRow& row) {
      return row.marked && (options_.comment || row.cells.size() != reading->width);
    };
    const bool starts_with_header = options_.header > 0u;
    size_t above = 0;
    while (!starts_with_header && above < rows.size() && (is_comment(rows[above]) || rows[above].prose)) ++above;
    const bool has_first = starts_with_header || (above > 0 && is_commented_header(*reading, above - 1));
    if (has_first && above > 0) --above;
    std::vector<SampleRow> kept;
    for (size_t i = 0; i < rows.size(); ++i) {
      if (i < above || (is_comment(rows[i]) && !(has_first && i == above))) {
        reading->comments.push_back(rows[i].line);
      } else {
        kept.push_back(std::move(rows[i]));
      }
    }
    rows = std::move(kept);
    if (rows.empty()) reading->width = 0;
  }

  Reading read(CsvDialect dialect) const {
    Reading reading{start_};
    reading.layout.dialect = dialect;
    reading.rows = rows_of(reading.layout);
    std::map<size_t, size_t> widths;
    const bool all_marked = std::ranges::all_of(reading.rows, &SampleRow::marked);
    for (const SampleRow& row : reading.rows) {  // Of equally common widths the last one wins: titles come first.
      const size_t width = row.marked && !all_marked ? 0 : row.cells.size();
      if (width > 0 && ++widths[width] >= widths[reading.width]) reading.width = width;
    }
    if (reading.width > 0) drop_comments(&reading);
    if (reading.width == 0) return reading;
    reading.first = first_row(reading);
    RS_CHECK(reading.first < reading.rows.size(), "the table has a first row");
    reading.named = names_in(reading.rows[reading.first]);
    const std::span table = std::span(reading.rows).subspan(reading.first);
    if (table[0].cells.size() == 1 && reading.named > 0) reading.width = 1;
    const auto even =
        std::ranges::count_if(table, [&](const SampleRow& row) { return row.cells.size() == reading.width; });
    reading.even = static_cast<double>(even) / static_cast<double>(table.size());
    return reading;
  }

  // True if the commas of the table stand only within its numbers, and so separate nothing.
  static bool explains_commas(const Reading& reading) {
    return std::ranges::all_of(reading.rows, [](const SampleRow& row) {
      return std::ranges::all_of(
          row.cells, [](const std::string& cell) { return cell.find(',') == cell.npos || is_numeric(cell); });
    });
  }

  StatusOr<Reading> best_reading() const {
    std::vector<Reading> readings;
    for (const char separator : options_.separator ? std::string_view(&*options_.separator, 1) : kSeparators) {
      Reading reading = read({separator, options_.quote.value_or('"')});
      if (reading.width == 0 || reading.rows[reading.first].cells.empty()) continue;
      const auto in_single = [](const std::string& cell) {
        return cell.size() > 1 && cell[0] == '\'' && cell.back() == '\'';
      };
      if (!options_.quote && std::ranges::all_of(reading.rows[reading.first].cells, in_single))
        reading = read({separator, '\''});
      if (reading.width > 0 && !reading.rows[reading.first].cells.empty()) readings.push_back(std::move(reading));
    }
    if (readings.empty())
      return unclear(absl::StrCat("no header with valid quoting was found in its first ", kSampleBytes >> 10, " KiB"),
                     "header=N, or quote=none");
    // Of equal readings the one that takes less for a title is better.
    const auto rank = [](const Reading& each) { return std::pair(each.rank(), ~each.rows[each.first].begin); };
    std::ranges::stable_sort(readings, std::greater(), rank);
    if (readings.size() == 1 || rank(readings[0]) != rank(readings[1]) || readings[0].width == 1)
      return std::move(readings[0]);
    if (readings[0].layout.dialect.separator == ',' && explains_commas(readings[1])) return std::move(readings[1]);
    const std::string one = separator_name(readings[0].layout.dialect.separator),
                      other = separator_name(readings[1].layout.dialect.separator);
    return unclear("both " + one + " and " + other + " could be its separator",
                   "separator=" + one + ", or separator=" + other);
  }

  // Many programs write tabs without any quoting; two stray quotes then look like a cell of several lines.
  bool quotes_may_be_text(const Reading& reading) const {
    if (options_.quote || reading.layout.dialect.separator != '\t' || reading.width == 1) return false;
    const Reading bare = read({'\t', '\0'});
    return bare.rows.size() > reading.rows.size() && bare.even == 1 && bare.width == reading.width &&
           bare.first == reading.first;
  }

  static bool has_text_above_numbers(const Reading& reading) {
    const std::vector<std::string>& first = reading.rows[reading.first].cells;
    const std::span below = std::span(reading.rows).subspan(reading.first + 1);
    for (size_t i = 0; i < first.size(); ++i) {
      const auto has_number = [&](const SampleRow& row) { return i < row.cells.size() && is_numeric(row.cells[i]); };
      const auto has_text = [&](const SampleRow& row) {
        return i < row.cells.size() && !row.cells[i].empty() && row.cells[i] != "-" && !has_number(row);
      };
      if (has_text(reading.rows[reading.first]) && std::ranges::none_of(below, has_text) &&
          std::ranges::any_of(below, has_number))
        return true;
    }
    return false;
  }

  // A csv: sink quotes all names if one is a number. No program quotes a number in the first row of data, and leaves
  // the cells of most other rows without quotes.
  static bool has_quoted_header(const Reading& reading) {
    const std::span below = std::span(reading.rows).subspan(reading.first + 1);
    return reading.rows[reading.first].has_spare_quotes &&
           std::ranges::count_if(below, &SampleRow::quoted) * 2 < std::ssize(below);
  }

  // A first row without numbers is the header. One with numbers is data, unless they are years or count up, or it has a
  // text above numbers too.
  StatusOr<bool> has_header(const Reading& reading) const {
    if (options_.header || !options_.columns.empty()) return options_.header.value_or(0) > 0;
    const SampleRow& first = reading.rows[reading.first];
    if (reading.named > 0 || std::ranges::none_of(first.cells, is_numeric)) return true;
    if (options_.rules->recognizes_exact_csv && has_quoted_header(reading)) return true;
    std::vector<int> numbers;  // -1 stands for one that is no small integer.
    for (const std::string& cell : first.cells)
      if (int number = 0; is_numeric(cell))
        numbers.push_back(cell.size() <= 4 && absl::SimpleAtoi(cell, &number) ? number : -1);
    const bool years = std::ranges::all_of(numbers, [](int number) { return number >= 1800 && number <= 2200; });
    const bool counts = numbers.size() > 1 &&
                        std::ranges::adjacent_find(numbers, [](int a, int b) { return b != a + 1; }) == numbers.end();
    if (!has_text_above_numbers(reading) && !years && !counts) return false;
    return unclear(absl::StrCat("line ", first.line, " contains numbers and may be either the header or data"),
                   absl::StrCat("header=", first.line, ", or header=none"));
  }

  std::vector<std::string> names(const Reading& reading, bool header) const {
    std::vector<std::string> names = options_.columns;
    if (!names.empty()) return names;
    const SampleRow& first = reading.rows[reading.first];
    for (const std::string& cell : first.cells)
      names.push_back(header ? as_name(cell) : std::to_string(names.size() + 1));
    if (header && first.marked && !names[0].empty()) {  // NumPy writes `# x,y`, and a job may call that column x.
      const std::string bare = as_name(names[0].substr(1));
      if (std::ranges::any_of(wanted_, [&](const std::string& name) { return absl::EqualsIgnoreCase(name, bare); }))
        names[0] = bare;
    }
    // Some programs end the rows with a separator, or the header, and not both.
    const bool only_padding_differs =
        std::ranges::all_of(std::span(reading.rows).subspan(reading.first),
                            [&](const SampleRow& row) { return row.used <= std::min(first.used, reading.width); });
    if (only_padding_differs) names.resize(reading.width);
    return names;
  }

  const TableSample& sample_;
  TableOptions options_;
  const std::vector<std::string>& wanted_;
  RecordLayout start_{RecordLayout::Kind::kCsv};  // Its offset is where the search for the header begins.
  uint64_t first_line_ = 1;                       // The number of the line there.
};
}  // namespace

StatusOr<CsvShape> find_csv_shape(const TableSample& sample, const TableOptions& options,
                                  const std::vector<std::string>& wanted) {
  if (std::optional<CsvShape> log = find_log_shape(sample, options, wanted)) return *std::move(log);
  StatusOr<CsvShape> plain = ShapeFinder(sample, options, wanted).find();
  const std::string escaped_quote = {'\\', options.quote.value_or('"')};
  if (options.backslashes || sample.text.find(escaped_quote) == std::string::npos) return plain;
  TableOptions with_escapes = options;
  with_escapes.backslashes = true;
  StatusOr<CsvShape> escaped = ShapeFinder(sample, with_escapes, wanted).find();
  // A cell of standard CSV may end with a backslash, so escapes are assumed only if they explain more rows.
  const auto faults = [](const CsvShape& shape) { return shape.misfit_bytes + shape.layout.offset; };
  return escaped.ok() && (!plain.ok() || faults(*escaped) < faults(*plain)) ? escaped : plain;
}

StatusOr<CsvShape> find_declared_csv_shape(TableSample sample, const TableWords& words, TableOptions options,
                                           const std::vector<std::string>& wanted) {
  uint64_t lines = 0, bytes = 0;
  if (words.contains("skip")) RS_CHECK(absl::SimpleAtoi(words.at("skip"), &lines), "the options were checked");
  const char line_break = sample.text.find('\n') == std::string::npos ? '\r' : '\n';
  for (uint64_t line = 0; line < lines; ++line) {
    bytes = sample.text.find(line_break, bytes) + 1;
    if (bytes == 0 || bytes == sample.text.size())
      return make_error(
          ErrorId::kTableUnclear,
          absl::StrCat(sample.name, " has nothing after line ", lines, " in its first ", kSampleBytes >> 10, " KiB"),
          {{"next", "skip fewer lines"}});
  }
  sample.text.erase(0, bytes);
  StatusOr<CsvShape> shape = find_csv_shape(sample, options, wanted);
  if (words.contains("header") && words.at("header") == "yes") {
    // The header is the first line, unless that is a title of another width than the rows.
    options.header = 1;
    StatusOr<CsvShape> first = find_csv_shape(sample, options, wanted);
    const bool fits =
        first.ok() && (options.ragged || first->row_width == 0 || first->row_width == first->names.size());
    if (!shape.ok() || shape->header_line == 0 || (fits && first->names.size() >= shape->names.size()))
      shape = std::move(first);
    if (shape.ok()) shape->header_is_sure = true;
  }
  if (!shape.ok()) return shape;
  shape->layout.offset += bytes;
  for (uint64_t* line : {&shape->header_line, &shape->comment_line, &shape->doubtful_line})
    if (*line > 0) *line += lines;
  return shape;
}
}  // namespace rs
