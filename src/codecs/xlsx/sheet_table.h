// Finds the table on a sheet, and spells its rows as JSON (docs/reference/details/excel.md). States hold offsets into
// that text, so it changes only with the rules of a job.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "codecs/xlsx/sheet.h"
#include "format/data_type.h"

namespace rs::codecs::xlsx {
struct SheetOptions {
  std::optional<std::string> sheet;  // The default is the first that is not hidden.
  std::optional<bool> has_header;
  uint32_t header_row = 0;  // Zero if it is detected.
  CellRange range;
  bool stops_at_empty_row = false;
  bool has_former_rules = true;  // See Workbook. The stored options of earlier releases do not mention it.
};

struct SheetTable {
  struct Column {
    std::string key;  // Its name in JSON, with the colon.
    DataType type;    // With its name.
  };
  const Workbook::Sheet* sheet = nullptr;
  CellRange data;                      // The rows below the header.
  std::map<uint32_t, Column> columns;  // By their numbers on the sheet.
  std::vector<std::string> notes;      // The guesses that may make a result wrong.

  DataType schema() const;
  void put_row(const SheetRow& row, std::string* out) const;  // Appends a line. REQUIRES: the row lies in `data`.
};

// Reads the whole sheet, so that the types fit all its values. The result refers to the workbook.
// Errors: plain kDataLoss, and kTableUnclear for a sheet that is missing or empty.
StatusOr<SheetTable> find_sheet_table(const Workbook& book, const SheetOptions& options);
}  // namespace rs::codecs::xlsx
