// Names a part of a line or of a table's row. Values only; format/text/field.h reads the part.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "format/table/dialect.h"

namespace rs {
struct JsonStep {  // into an object by name, or into an array
  std::string name;
  int64_t index = -1;  // from 0; < 0: by name
  bool operator==(const JsonStep&) const = default;
};
using JsonPath = std::vector<JsonStep>;

struct TableColumn {
  uint32_t number = 0;  // Of a cell, from 1; 0: the value of JSON at `path`.
  JsonPath path = {};
};

// Which part of a line: the line, each word, awk's field N, CSV or TSV column N (1-based), a value of JSON, cell N of a
// table's row, or some columns of it as a row of kResultDialect.
struct FieldSpec {
  enum class Kind { kLine, kWords, kAwk, kCsv, kTsv, kJson, kCell, kColumns };
  Kind kind = Kind::kLine;
  uint32_t column = 0;
  JsonPath path = {};
  CsvDialect dialect = {};                 // kCell, kColumns
  DecimalMark mark = DecimalMark::kPoint;  // kCell
  std::vector<TableColumn> columns = {};   // kColumns
  bool former_rules = false;               // The job lacks Rules::cleans_text.
};
}  // namespace rs
