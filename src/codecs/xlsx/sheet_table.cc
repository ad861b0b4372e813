#include "codecs/xlsx/sheet_table.h"

#include <algorithm>
#include <cmath>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "rows/value/convert.h"
#include "rows/value/spelling.h"

namespace rs::codecs::xlsx {
namespace {
using CellKind = Cell::Kind;
constexpr size_t kMostRowsAboveHeader = 50;
// Every row repeats the names of all columns, and may repeat long shared strings, so a small file can stand for much.
constexpr uint64_t kMostKeyBytes = 1 << 20, kMostTableBytes = uint64_t{8} << 30;

constexpr uint32_t bit_of(CellKind kind) { return uint32_t{1} << static_cast<int>(kind); }

// `kinds` has a bit for each kind of cell in a column.
DataType::Kind kind_of_column(uint32_t kinds) {
  using enum CellKind;
  constexpr std::pair<uint32_t, DataType::Kind> kTypes[] = {
      {bit_of(kText), DataType::Kind::kText},     {bit_of(kBoolean), DataType::Kind::kBoolean},
      {bit_of(kInteger), DataType::Kind::kInt64}, {bit_of(kInteger) | bit_of(kFraction), DataType::Kind::kDouble},
      {bit_of(kDate), DataType::Kind::kDate},     {bit_of(kDate) | bit_of(kTimestamp), DataType::Kind::kTimestamp},
      {bit_of(kTime), DataType::Kind::kTime},     {bit_of(kTime) | bit_of(kElapsed), DataType::Kind::kInterval}};
  const auto* found = std::ranges::find_if(kTypes, [kinds](const auto& type) { return (kinds & ~type.first) == 0; });
  return found == std::end(kTypes) ? DataType::Kind::kText : found->second;
}

// Appends the value without quotes, as a column of this type spells it.
void put_cell_value(const Cell& cell, DataType::Kind type, std::string* out) {
  constexpr int64_t kDayMillis = 86'400'000;
  if (cell.kind == CellKind::kFraction || type == DataType::Kind::kDouble) return print_real(cell.number, out);
  const auto whole = static_cast<int64_t>(cell.number), clock = (whole % kDayMillis + kDayMillis) % kDayMillis;
  if (cell.kind == CellKind::kText) {
    *out += cell.text();
  } else if (cell.kind == CellKind::kBoolean) {
    *out += whole != 0 ? "true" : "false";
  } else if (cell.kind == CellKind::kInteger) {
    print_integer(whole, out);
  } else if (cell.kind == CellKind::kElapsed || type == DataType::Kind::kInterval) {
    absl::StrAppend(out, whole < 0 ? "PT-" : "PT", std::abs(whole) / 1000);
    print_fraction(std::abs(whole) % 1000 * 1000, 6, out);
    *out += 'S';
  } else if (cell.kind == CellKind::kTime) {
    print_clock(clock * 1000, 6, out);
  } else if (cell.kind == CellKind::kDate && type != DataType::Kind::kTimestamp) {
    print_day(whole / kDayMillis, out);
  } else {
    print_instant((whole - clock) / kDayMillis, clock * 1000, 6, out);
  }
}

std::string name_in_cell(const Cell& cell) {
  std::string name;
  put_cell_value(cell, DataType::Kind::kText, &name);
  std::ranges::replace_if(
      name, [](char c) { return static_cast<uint8_t>(c) < ' '; }, ' ');
  absl::RemoveExtraAsciiWhitespace(&name);
  return name;
}

Status unclear_sheet(const Workbook& book, const std::string& message) {
  constexpr size_t kMostListedSheets = 20;
  std::string names;
  for (const Workbook::Sheet& sheet : std::span(book.sheets).first(std::min(book.sheets.size(), kMostListedSheets)))
    absl::StrAppend(&names, names.empty() ? "" : ", ", sheet.name);
  return make_error(
      ErrorId::kTableUnclear, message,
      {{"sheets", names}, {"next", "name one: read_xlsx('FILE', sheet = 'NAME'), or xlsx:FILE sheet=NAME"}});
}

// As in Excel, the case of a name does not matter.
StatusOr<const Workbook::Sheet*> choose_sheet(const Workbook& book, const std::optional<std::string>& name) {
  const auto found = std::ranges::find_if(book.sheets, [&name](const Workbook::Sheet& sheet) {
    return name ? absl::EqualsIgnoreCase(sheet.name, *name) : !sheet.is_hidden;
  });
  if (found != book.sheets.end()) return &*found;
  return unclear_sheet(book, name ? "there is no sheet `" + *name + "`" : "all sheets are hidden");
}

bool has_only_text(const SheetRow& row) {
  return std::ranges::all_of(row.cells, [](const Cell& cell) { return cell.kind == CellKind::kText; });
}

bool is_label_of_totals(std::string_view text) {
  constexpr const char* kLabels[] = {"total", "totals", "grand total", "sum", "summe", "gesamt"};
  text = text.substr(0, text.find_last_not_of(": ") + 1);
  return std::ranges::any_of(kLabels, [text](const char* label) {
    return absl::EqualsIgnoreCase({text.data(), text.size()}, label);
  });
}

// A title fills at most half of the table's width, or is set apart from a wider row by an empty one.
size_t first_row_below_titles(std::span<const SheetRow> rows) {
  size_t width = 0, first = 0;
  for (const SheetRow& row : rows) width = std::max(width, row.cells.size());
  const auto touches_next = [rows](size_t row) { return rows[row + 1].number == rows[row].number + 1; };
  for (; first + 1 < rows.size(); ++first) {
    const size_t cells = rows[first].cells.size();
    if (cells * 2 > width && (touches_next(first) || cells >= rows[first + 1].cells.size())) break;
  }
  // A header may leave some columns without a name. It is then the only candidate above the values.
  const bool has_sparse_header =
      first > 0 && touches_next(first - 1) && has_only_text(rows[first - 1]) && !has_only_text(rows[first]) &&
      (rows[first - 1].cells.size() > 1 || rows[first - 1].cells[0].column > rows[first].cells[0].column);
  return has_sparse_header ? first - 1 : first;
}

class TableFinder {
 public:
  TableFinder(const Workbook& book, const Workbook::Sheet& sheet, const SheetOptions& options)
      : book_(book), options_(options), table_{.sheet = &sheet, .data = options.range} {
    table_.data.first.row = std::max(options.range.first.row, options.header_row);
  }

  StatusOr<SheetTable> find() && {
    SheetReader reader(book_, *table_.sheet, table_.data);
    std::vector<SheetRow> top;
    while (top.size() <= kMostRowsAboveHeader) {
      RS_ASSIGN_OR_RETURN(row, reader.next());
      if (!row) break;
      top.push_back(*std::move(row));
    }
    if (top.empty() || (options_.header_row > 0 && top[0].number != options_.header_row))
      return unclear_sheet(book_, absl::StrCat("the sheet `", table_.sheet->name, "` has no values",
                                               options_.header_row > 0 ? " in the row of the header" : " to read"));
    for (const SheetRow& row : std::span(top).subspan(take_header(top))) add_row(row);
    while (!has_ended_) {
      RS_ASSIGN_OR_RETURN(row, reader.next());
      if (!row) break;
      add_row(*row);
    }
    if (ends_with_totals_) note(absl::StrCat("row ", last_row_, " seems to have totals, but counts as data"));
    note_cell(reader.first_error, "has an error; such cells are null");
    note_cell(reader.first_uncomputed, "has a formula whose result was not saved; such cells are null");
    note_cell(reader.first_stale,
              "has a formula whose result may be out of date; to compute it, open and save the file");
    note_merged_cells(&reader);
    RS_RETURN_IF_ERROR(make_columns());
    return std::move(table_);
  }

 private:
  // Returns the index of the first row of data.
  size_t take_header(std::span<const SheetRow> top) {
    const size_t first = options_.header_row > 0 ? 0 : first_row_below_titles(top);
    if (!options_.has_header.value_or(has_only_text(top[first]))) {
      if (!options_.has_header)
        note(absl::StrCat("row ", top[first].number, " has more than text, so the columns are named A, B and so on; ",
                          "if it is the header, set header=yes, or header = true in SQL"));
      last_row_ = top[0].number - 1;
      return 0;
    }
    last_row_ = top[first].number;
    if (first > 0) note(absl::StrCat("the header is in row ", last_row_, "; the rows above it are skipped"));
    for (const Cell& cell : top[first].cells) seen_[cell.column].name = name_in_cell(cell);
    table_.data.first.row = last_row_ + 1;
    return first + 1;
  }

  void add_row(const SheetRow& row) {
    has_ended_ |= options_.stops_at_empty_row && row.number != last_row_ + 1;
    if (has_ended_) return;
    last_row_ = row.number;
    ++rows_;
    ends_with_totals_ = is_label_of_totals(row.cells[0].text());
    for (const Cell& cell : row.cells) {
      SeenColumn& seen = seen_[cell.column];
      const bool is_new_kind = seen.kinds != 0 && (seen.kinds & bit_of(cell.kind)) == 0;
      seen.kinds |= bit_of(cell.kind);
      if (is_new_kind && seen.misfit_row == 0 && kind_of_column(seen.kinds) == DataType::Kind::kText)
        seen.misfit_row = row.number;
      text_bytes_ += cell.text().size();
    }
  }

  Status make_columns() {
    table_.data.last.row = last_row_;
    std::map<std::string, uint32_t> copies;  // By the names in lower case.
    uint64_t key_bytes = 0;
    for (const auto& [number, seen] : seen_) {
      const std::string wanted = seen.name.empty() ? column_letters(number) : seen.name;
      std::string name = wanted;
      while (!copies.emplace(absl::AsciiStrToLower(name), 0).second)
        name = absl::StrCat(wanted, "_", ++copies[absl::AsciiStrToLower(wanted)]);
      SheetTable::Column& column = table_.columns[number];
      column.type = {kind_of_column(seen.kinds), name};
      rows::put_json_string(name, &column.key);
      column.key += ':';
      key_bytes += column.key.size() + std::string_view("null,").size();
      if (seen.misfit_row > 0)
        note(absl::StrCat("`", name, "` is text, because ", column_letters(number), seen.misfit_row,
                          " has another type than the cells above it"));
    }
    if (key_bytes > kMostKeyBytes) return absl::DataLossError("the names of its columns have more than 1 MiB");
    if (rows_ * key_bytes + text_bytes_ <= kMostTableBytes) return Ok();
    return absl::DataLossError("its rows would have more than 8 GiB of text");
  }

  void note(const std::string& text) {
    constexpr size_t kMostNotes = 8;
    if (table_.notes.size() < kMostNotes) table_.notes.push_back(text);
  }
  void note_cell(std::optional<CellPlace> place, const char* fault) {
    if (place && (!has_ended_ || place->row <= last_row_))
      note(absl::StrCat("the cell ", column_letters(place->column), place->row, " ", fault));
  }

  // The table may have ended before the sheet has, and a fault in the remaining rows does not concern it.
  void note_merged_cells(SheetReader* reader) {
    while (reader->next().value_or(std::nullopt)) continue;
    const auto found = std::ranges::find_if(reader->merged_rows, [this](const CellRange& range) {
      return range.first.row >= table_.data.first.row && range.first.row < last_row_ &&
             seen_.contains(range.first.column);
    });
    if (found == reader->merged_rows.end()) return;
    note(absl::StrCat("the cells ", column_letters(found->first.column), found->first.row, ":",
                      column_letters(found->last.column), found->last.row,
                      " are merged, so only their first row has the value; unmerge such cells and fill them down"));
  }

  struct SeenColumn {
    std::string name;
    uint32_t kinds = 0, misfit_row = 0;
  };
  const Workbook& book_;
  const SheetOptions& options_;
  SheetTable table_;
  std::map<uint32_t, SeenColumn> seen_;
  uint32_t last_row_ = 0;
  uint64_t rows_ = 0, text_bytes_ = 0;
  bool has_ended_ = false, ends_with_totals_ = false;
};
}  // namespace

DataType SheetTable::schema() const {
  DataType all{DataType::Kind::kStruct};
  for (const auto& [number, column] : columns) all.children.push_back(column.type);
  return all;
}

void SheetTable::put_row(const SheetRow& row, std::string* out) const {
  auto cell = row.cells.begin();
  char separator = '{';
  for (const auto& [number, column] : columns) {
    out->append(1, std::exchange(separator, ',')).append(column.key);
    if (cell == row.cells.end() || cell->column != number) {
      *out += "null";
      continue;
    }
    if (cell->kind == CellKind::kText) {
      rows::put_json_string(cell->text(), out);
    } else {
      const char* const quote = column.type.is_number() || column.type.kind == DataType::Kind::kBoolean ? "" : "\"";
      put_cell_value(*cell, column.type.kind, &out->append(quote));
      *out += quote;
    }
    ++cell;
  }
  RS_CHECK(cell == row.cells.end(), "each cell of the table has a column");
  *out += "}\n";
}

StatusOr<SheetTable> find_sheet_table(const Workbook& book, const SheetOptions& options) {
  RS_ASSIGN_OR_RETURN(sheet, choose_sheet(book, options.sheet));
  return TableFinder(book, *sheet, options).find();
}
}  // namespace rs::codecs::xlsx
