// How the text of a table is written. Values only.
#pragma once
#include <cstdint>

namespace rs {
// Inside a job a row is one line, so a line feed within a cell travels as a vertical tab.
constexpr char kCellBreak = '\v';

struct CsvDialect {
  char separator = ',';
  char quote = '"';  // 0: cells are never quoted.
  bool operator==(const CsvDialect&) const = default;
};
constexpr CsvDialect kResultDialect = {'\t', '"'};  // What aggregates of a table write: their keys, then the number.

enum class DecimalMark : uint8_t {
  kAuto,   // Not known: a number counts only if it can be read in one way.
  kPoint,  // 1,234.5
  kComma,  // 1.234,5
  kPlain,  // A point is the decimal mark; what a comma means is not known.
  kText,   // The column is declared as text, so its cells keep their spaces. Only a column has this mark, and no value.
};

enum class Encoding : uint8_t { kAuto, kUtf8, kWindows1252 };  // kAuto: a row that is no UTF-8 is Windows-1252.

// Where the records of one file end (record_view.h).
struct RecordLayout {
  enum class Kind : uint8_t {
    kLines,
    kCsv,
    kJson,
    kGluedJson,  // As kJson, but an object that follows another on its line loses its opening brace to a line feed.
  };
  Kind kind = Kind::kLines;
  CsvDialect dialect;
  bool cr_ends_rows = false;
  uint64_t offset = 0;       // Of the first record, behind title and header.
  char comment = '\0';       // Quotes mean nothing in a line of CSV that starts with it.
  bool backslashes = false;  // A backslash escapes a quote, a separator or another backslash.
};
}  // namespace rs
