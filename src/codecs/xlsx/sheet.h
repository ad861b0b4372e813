// Reads the cells of one sheet, row by row. Errors are plain kDataLoss.
#pragma once
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "codecs/xlsx/workbook.h"
#include "codecs/xlsx/xml.h"

namespace rs::codecs::xlsx {
constexpr uint32_t kSheetColumns = 16'384;

// Rows and columns count from 1. In a reference such as B7, either may be missing, and is then 0.
struct CellPlace {
  uint32_t column = 0, row = 0;
};
std::optional<CellPlace> parse_cell_place(std::string_view reference);
std::string column_letters(uint32_t column);

struct CellRange {
  CellPlace first = {1, 1}, last = {kSheetColumns, UINT32_MAX};
};

struct Cell {
  enum class Kind : uint8_t { kBoolean, kInteger, kFraction, kDate, kTimestamp, kTime, kElapsed, kText };
  uint32_t column = 0;
  Kind kind = Kind::kText;
  double number = 0;  // Times are in whole milliseconds, and those with a date count from 1970.
  std::string own_text = {};
  std::string_view shared_text = {};

  std::string_view text() const { return own_text.empty() ? shared_text : own_text; }
};

struct SheetRow {
  uint32_t number = 0;
  std::vector<Cell> cells = {};  // Those that have a value, from left to right. There is at least one.
};

class SheetReader final : public XmlReader {
 public:
  // The workbook and the sheet outlive the reader and its rows.
  SheetReader(const Workbook& book, const Workbook::Sheet& sheet, CellRange range);
  StatusOr<std::optional<SheetRow>> next();

  // The first cell so far that has an error such as #DIV/0!, the first formula whose result was not saved, and
  // the first whose saved result the workbook marks as not valid.
  std::optional<CellPlace> first_error, first_uncomputed, first_stale;
  // The first ranges of merged cells that span several rows. A sheet lists them after its last row.
  std::vector<CellRange> merged_rows;

 private:
  void open(std::string_view name, const Attributes& attributes) override;
  void close(std::string_view name) override;
  void add_text(std::string_view text) override;
  void open_row(std::string_view reference);
  void open_cell(const Attributes& attributes);
  void close_cell();
  void add_merged_cells(std::string_view reference);
  bool read_value(std::string text, Cell* cell) const;
  void fail_at_cell(const char* fault);

  const Workbook& book_;
  const CellRange range_;
  std::deque<SheetRow> ready_;
  bool has_more_ = true, in_cell_ = false, has_formula_ = false;
  std::vector<Cell> cells_;
  size_t row_text_bytes_ = 0;
  CellPlace place_;
  std::string type_;
  NumberFormat format_ = NumberFormat::kNumber;
  RichText text_;
};
}  // namespace rs::codecs::xlsx
