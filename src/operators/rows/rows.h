// Nobody types these operators: the planner puts them after the source and before the sink of a table.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "format/table/row_syntax.h"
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

// Takes the place of ReadRows after the source, except in a job that keeps a released plan.
struct ReadTable {
  static constexpr StoredForm kForm = {.name = "read-table"};
  static constexpr OperatorTraits kTraits = {};
  ReadRows rows;
  RowSyntax syntax = {};
  bool live = false;         // Headers arrive among the rows.
  bool parsed_next = false;  // The next operator refuses malformed rows.
};
template <class Fields>
void fields_of(ReadTable& table, Fields& f) {
  f(table.rows, table.syntax, table.live, table.parsed_next);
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

// In a stream each row stays one line, so kCellBreak is not turned into a line feed.
struct WriteStreamRows {
  static constexpr StoredForm kForm = {.name = "write-stream-rows"};
  static constexpr OperatorTraits kTraits = {.keys = KeyEffect::kDrops};
  WriteRows rows;
};
template <class Fields>
void fields_of(WriteStreamRows& stream, Fields& f) {
  f(stream.rows);
}

// How this operator reads a table, without what depends on its files or on later stages. Empty if it reads none.
std::string reading_form(const OperatorSpec& spec);
// For an update, which keeps the files of a job: `reader` with the offsets and column orders of `old`.
OperatorSpecPtr with_files_of(const OperatorSpecPtr& reader, const OperatorSpecPtr& old);

std::unique_ptr<Operator> make_read_table(const ReadTable& spec);
std::unique_ptr<Operator> make_read_rows(const ReadRows& spec);
std::unique_ptr<Operator> make_write_rows(const WriteRows& spec);
VerbPtr read_rows_verb(ReadRows rows);
VerbPtr read_table_verb(ReadTable table);
VerbPtr write_rows_verb(WriteRows rows);
VerbPtr write_stream_rows_verb(WriteStreamRows stream);
}  // namespace rs
