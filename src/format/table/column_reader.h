// Takes some columns out of a row of CSV or a record of JSON, and makes a row of them.
#pragma once
#include <deque>
#include <string>
#include <vector>

#include "base/status.h"
#include "format/field_spec.h"
#include "format/text/json_field.h"

namespace rs {
class ColumnReader {
 public:
  ColumnReader(const std::vector<TableColumn>& columns, CsvDialect in, CsvDialect out);
  // A column that the row lacks is empty. The result lies in the line, or in this reader until the next call. On false,
  // broken() says why.
  bool read(std::string_view line, std::string_view* row);
  Status broken(std::string_view line) const;

 private:
  const std::vector<TableColumn> columns_;
  const CsvDialect in_, out_;
  std::deque<JsonField> json_;           // One for each column that has a path.
  std::vector<std::string_view> cells_;  // Of the row, up to the last one that is wanted.
  std::vector<std::string> scratch_;     // One for each of them.
  std::string row_;
  const JsonField* failed_ = nullptr;
};
}  // namespace rs
