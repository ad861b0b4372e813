#include "codecs/xlsx/sheet.h"

#include <charconv>
#include <cmath>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "rows/value/interval.h"

namespace rs::codecs::xlsx {
namespace {
constexpr double kMillisOfDay = 86'400'000;
constexpr size_t kMostRowTextBytes = size_t{2} << 20;  // With all its escapes, such a row still fits into a line.

template <class Number>
bool read_whole(std::string_view text, Number* number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *number);
  return error == std::errc() && end == text.data() + text.size();
}

// A number that Excel could not show as a time stays a number.
void set_number(double number, NumberFormat format, bool counts_from_1904, Cell* cell) {
  constexpr double kDaysUntil10000 = 2'958'466, kLargestExactInteger = 9'007'199'254'740'992;
  const double millis = std::round(number * kMillisOfDay);
  const bool is_time = format != NumberFormat::kNumber && std::abs(number) < kDaysUntil10000;
  if (is_time && format == NumberFormat::kElapsed) {
    *cell = {cell->column, Cell::Kind::kElapsed, millis};
  } else if (!is_time || number < 0) {
    const bool is_integer = number == std::floor(number) && std::abs(number) <= kLargestExactInteger;
    *cell = {cell->column, is_integer ? Cell::Kind::kInteger : Cell::Kind::kFraction, number};
  } else if (format == NumberFormat::kTime && millis < kMillisOfDay) {
    *cell = {cell->column, Cell::Kind::kTime, millis};
  } else {
    // Day 60 is 29 February 1900, which Excel has although the calendar does not.
    const double day_of_1970 = counts_from_1904 ? 24'107 : number < 60 ? 25'568 : 25'569;
    const bool is_date = format == NumberFormat::kDate && std::fmod(millis, kMillisOfDay) == 0;
    *cell = {cell->column, is_date ? Cell::Kind::kDate : Cell::Kind::kTimestamp, millis - day_of_1970 * kMillisOfDay};
  }
}

bool set_spelled_duration(std::string_view text, NumberFormat format, Cell* cell) {
  const std::optional<rows::CalendarInterval> parts = rows::parse_calendar_interval(text);
  if (!parts || parts->months != 0) return false;
  const double days = static_cast<double>(parts->days) + static_cast<double>(parts->micros) / 1000 / kMillisOfDay;
  const bool is_time_of_day = format == NumberFormat::kTime && days >= 0 && days < 1;
  set_number(days, is_time_of_day ? format : NumberFormat::kElapsed, false, cell);
  return true;
}

// The strict variant of the format spells its times in ISO 8601. A time with an offset is moved to UTC.
bool set_spelled_time(std::string text, NumberFormat format, Cell* cell) {
  using enum Cell::Kind;
  constexpr std::pair<const char*, Cell::Kind> kForms[] = {{"%E4Y-%m-%d", kDate},
                                                           {"%E4Y-%m-%dT%H:%M:%E*S", kTimestamp},
                                                           {"%E4Y-%m-%dT%H:%M:%E*S%Ez", kTimestamp},
                                                           {"%E4Y-%m-%dT%H:%M", kTimestamp},
                                                           {"%E4Y-%m-%dT%H:%M%Ez", kTimestamp},
                                                           {"%H:%M:%E*S", kTime},
                                                           {"%H:%M:%E*S%Ez", kTime},
                                                           {"%H:%M", kTime},
                                                           {"%H:%M%Ez", kTime}};
  if (text.starts_with('P') || text.starts_with("-P")) return set_spelled_duration(text, format, cell);
  if (text.starts_with('T')) text.erase(0, 1);
  if (text.ends_with('Z')) text.pop_back();
  for (const auto& [form, kind] : kForms) {
    absl::Time time;
    if (!absl::ascii_isdigit(text[0]) || !absl::ParseTime(form, text, &time, nullptr)) continue;
    *cell = {cell->column, kind, static_cast<double>(absl::ToUnixMillis(time))};
    if (format == NumberFormat::kDate && std::fmod(cell->number, kMillisOfDay) == 0) cell->kind = Cell::Kind::kDate;
    return true;
  }
  return false;
}
}  // namespace

std::optional<CellPlace> parse_cell_place(std::string_view reference) {
  CellPlace place;
  for (; !reference.empty() && absl::ascii_isalpha(reference[0]); reference.remove_prefix(1)) {
    place.column = place.column * 26 + static_cast<uint32_t>(absl::ascii_toupper(reference[0]) - 'A') + 1;
    if (place.column > kSheetColumns) return std::nullopt;
  }
  if (reference.empty() || (read_whole(reference, &place.row) && place.row > 0)) return place;
  return std::nullopt;
}

std::string column_letters(uint32_t column) {
  std::string letters;
  for (; column > 0; column = (column - 1) / 26) letters.insert(0, 1, static_cast<char>('A' + (column - 1) % 26));
  return letters;
}

SheetReader::SheetReader(const Workbook& book, const Workbook::Sheet& sheet, CellRange range)
    : XmlReader(sheet.cells), book_(book), range_(range), text_(book.has_former_rules) {}

StatusOr<std::optional<SheetRow>> SheetReader::next() {
  while (ready_.empty() && has_more_) {
    RS_ASSIGN_OR_RETURN(has_more, step());
    has_more_ = has_more;
  }
  if (ready_.empty()) return std::optional<SheetRow>();
  std::optional<SheetRow> row = std::move(ready_.front());
  ready_.pop_front();
  return row;
}

void SheetReader::open(std::string_view name, const Attributes& attributes) {
  if (in_cell_) {
    has_formula_ |= name == "f";
    text_.open(name);
  } else if (name == "c") {
    open_cell(attributes);
  } else if (name == "row") {
    open_row(attributes["r"]);
  } else if (name == "mergeCell") {
    add_merged_cells(attributes["ref"]);
  }
}

void SheetReader::add_merged_cells(std::string_view reference) {
  constexpr size_t kMostRanges = 10'000;
  const size_t colon = reference.find(':');
  if (colon == reference.npos || merged_rows.size() == kMostRanges) return;
  const CellPlace first = parse_cell_place(reference.substr(0, colon)).value_or(CellPlace()),
                  last = parse_cell_place(reference.substr(colon + 1)).value_or(CellPlace());
  if (first.row > 0 && first.row < last.row) merged_rows.push_back({first, last});
}

void SheetReader::add_text(std::string_view text) {
  if (!text_.add(text)) fail_at_cell("has more than 256 KiB of text");
}

void SheetReader::close(std::string_view name) {
  text_.close(name);
  if (in_cell_ && name == "c") close_cell();
  if (!in_cell_ && name == "row" && !cells_.empty()) ready_.push_back({place_.row, std::exchange(cells_, {})});
}

// A row or a cell without a reference follows the previous one.
void SheetReader::open_row(std::string_view reference) {
  uint32_t row = place_.row + 1;
  if ((!reference.empty() && !read_whole(reference, &row)) || row <= place_.row || row == UINT32_MAX || !cells_.empty())
    return fail(absl::StrCat("the rows after row ", place_.row, " are out of order"));
  place_ = {0, row};
  row_text_bytes_ = 0;
}

void SheetReader::open_cell(const Attributes& attributes) {
  const std::optional<CellPlace> named = parse_cell_place(attributes["r"]);
  const uint32_t column = named && named->column > 0 ? named->column : place_.column + 1;
  if (!named || column <= place_.column || column > kSheetColumns)
    return fail(absl::StrCat("the cells of row ", place_.row, " are out of order"));
  place_.column = column;
  in_cell_ = true;
  has_formula_ = false;
  type_ = attributes["t"];
  size_t style = 0;
  read_whole(attributes["s"], &style);
  format_ = style < book_.formats.size() ? book_.formats[style] : NumberFormat::kNumber;
}

void SheetReader::close_cell() {
  in_cell_ = false;
  std::string text = text_.take();
  if (place_.row < range_.first.row || place_.row > range_.last.row || place_.column < range_.first.column ||
      place_.column > range_.last.column)
    return;
  if (type_ == "e" && !first_error) first_error = place_;
  if (has_formula_ && book_.has_stale_results) {
    // A writer that cannot compute formulas, such as XlsxWriter, saves 0 for each.
    if (text == "0" && (type_.empty() || type_ == "n") && !book_.has_former_rules) text.clear();
    if (!text.empty() && !first_stale) first_stale = place_;
  }
  if (text.empty() && has_formula_ && type_ != "str" && !first_uncomputed) first_uncomputed = place_;
  if (type_ == "e" || text.empty()) return;
  Cell cell{place_.column};
  if (!read_value(std::move(text), &cell)) return fail_at_cell("has an invalid value");
  row_text_bytes_ += cell.text().size();
  if (row_text_bytes_ > kMostRowTextBytes) return fail_at_cell("is in a row with more than 2 MiB of text");
  if (cell.kind != Cell::Kind::kText || !cell.text().empty()) cells_.push_back(std::move(cell));
}

bool SheetReader::read_value(std::string text, Cell* cell) const {
  if (type_ == "str" || type_ == "inlineStr") {
    cell->own_text = std::move(text);
    return true;
  }
  absl::StripAsciiWhitespace(&text);
  if (type_ == "d") return set_spelled_time(std::move(text), format_, cell);
  if (type_ == "b") {
    *cell = {cell->column, Cell::Kind::kBoolean, text == "1" || text == "true" ? 1.0 : 0.0};
    return cell->number != 0 || text == "0" || text == "false";
  }
  if (type_ == "s") {
    const std::vector<uint32_t>& offsets = book_.string_offsets;
    size_t index = 0;
    if (!read_whole(text, &index) || index >= offsets.size() - 1) return false;
    cell->shared_text = std::string_view(book_.strings).substr(offsets[index], offsets[index + 1] - offsets[index]);
    return true;
  }
  double number = 0;
  if (text.starts_with('+') && !text.starts_with("+-")) text.erase(0, 1);
  if (!read_whole(text, &number)) return false;
  set_number(number, format_, book_.counts_from_1904, cell);
  return true;
}

void SheetReader::fail_at_cell(const char* fault) {
  fail(absl::StrCat("the cell ", column_letters(place_.column), place_.row, " ", fault));
}
}  // namespace rs::codecs::xlsx
