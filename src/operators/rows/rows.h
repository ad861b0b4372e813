// Nobody types these two operators: the planner puts them after the source and before the sink of a table.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "operators/option_fields.h"
#include "operators/verb.h"

namespace rs {
struct ReadRows {
  static constexpr StoredForm kForm = {.name = "read-rows", .tag = 11};
  static constexpr OperatorTraits kTraits = {};
  std::vector<std::string> names;  // Of the columns; JSON has none.
  CsvDialect dialect;
  Encoding encoding = Encoding::kAuto;
  bool ragged = false;            // Rows may have any number of cells.
  std::vector<uint64_t> offsets;  // For each file the byte at which its rows begin.
  bool has_header = false;        // Rows that repeat the names are dropped.
  bool only_checks = false;       // Behind a stage that edits rows as text: nothing is converted or dropped.
};
template <class Fields>
void fields_of(ReadRows& rows, Fields& f) {
  f(rows.names, rows.dialect, choice(rows.encoding, Encoding::kWindows1252), rows.ragged, rows.offsets, rows.has_header,
    rows.only_checks);
}

struct WriteRows {
  static constexpr StoredForm kForm = {.name = "write-rows", .tag = 12};
  static constexpr OperatorTraits kTraits = {.keys = KeyEffect::kDrops, .writes_rows = true};
  CsvDialect dialect;  // Of the rows that it reads.
  char separator = ',';
  bool guards_formulas = true;
};
template <class Fields>
void fields_of(WriteRows& rows, Fields& f) {
  f(rows.dialect, rows.separator, rows.guards_formulas);
}

std::unique_ptr<Operator> make_read_rows(const ReadRows& spec);
std::unique_ptr<Operator> make_write_rows(const WriteRows& spec);
VerbPtr read_rows_verb(ReadRows rows);
VerbPtr write_rows_verb(WriteRows rows);
}  // namespace rs
