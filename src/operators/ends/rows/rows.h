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
  // Only ReadMarkedTable stores these two.
  bool knows_marks = false;     // A marked row is always data (format/table/marks.h).
  bool removes_guards = false;  // The apostrophe before a formula is removed.
  // Only ReadUnitedTable stores this: the FileFilter by which the source skips files. An update must keep it.
  std::string file_filter = {};
};
template <class Fields>
void fields_of(ReadTable& table, Fields& f) {
  f(table.rows, table.syntax, table.live, table.parsed_next);
}

// Reads CSV in a job with Rules::has_exact_csv.
struct ReadMarkedTable : ReadTable {
  static constexpr StoredForm kForm = {.name = "read-table", .version = 2};
};
template <class Fields>
void fields_of(ReadMarkedTable& table, Fields& f) {
  fields_of(static_cast<ReadTable&>(table), f);
  f(table.knows_marks, table.removes_guards);
}

// Reads CSV for which RowSyntax::is_log() holds.
struct ReadLogTable : ReadMarkedTable {
  static constexpr StoredForm kForm = {.name = "read-table", .version = 3};
};
template <class Fields>
void fields_of(ReadLogTable& table, Fields& f) {
  fields_of(static_cast<ReadMarkedTable&>(table), f);
  f(table.syntax.spaces, table.syntax.has_fields);
}

// Reads a table whose directories give columns, or of whose columns a file lacks some. ReadRows::names has only those
// of the files.
struct ReadUnitedTable : ReadLogTable {
  static constexpr StoredForm kForm = {.name = "read-table", .version = 4};
};
template <class Fields>
void fields_of(ReadUnitedTable& table, Fields& f) {
  fields_of(static_cast<ReadLogTable&>(table), f);
  f(table.syntax.directories, table.file_filter);
}
const ReadTable* read_table_of(const OperatorSpec& spec);  // Of any form. Null for another operator.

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

// Takes the place of both writers above in a job with Rules::has_exact_csv. It adds the marks of
// format/table/marks.h, and refuses a row that needs one and cannot have it.
struct WriteTable {
  static constexpr StoredForm kForm = {.name = "write-table"};
  static constexpr OperatorTraits kTraits = {.keys = KeyEffect::kDrops};
  WriteRows rows;
  std::vector<std::string> names;  // Of the header.
  bool partitioned = false;        // Each row has its partition as a further first cell.
  bool keeps_lines = false;        // As in WriteStreamRows.
};
template <class Fields>
void fields_of(WriteTable& table, Fields& f) {
  f(table.rows, table.names, table.partitioned, table.keeps_lines);
}

// Refuses the rows of JSON that have a value which the declared type of its Parquet column cannot hold.
struct CheckParquetTypes {
  static constexpr StoredForm kForm = {.name = "check-parquet-types"};
  static constexpr OperatorTraits kTraits = {.keeps_lines = true};
  std::string types;         // The value of types=.
  bool partitioned = false;  // Each row follows its partition and a tab.
};
template <class Fields>
void fields_of(CheckParquetTypes& check, Fields& f) {
  f(check.types, check.partitioned);
}

// How this operator reads a table, without what depends on its files or on later stages. Empty if it reads none.
std::string reading_form(const OperatorSpec& spec);
// For an update, which keeps the files of a job: `reader` with the offsets and column orders of `old`.
OperatorSpecPtr with_files_of(const OperatorSpecPtr& reader, const OperatorSpecPtr& old);

std::unique_ptr<Operator> make_read_table(const ReadTable& spec);
std::unique_ptr<Operator> make_read_rows(const ReadRows& spec);
std::unique_ptr<Operator> make_write_rows(const WriteRows& spec);
std::unique_ptr<Operator> make_write_table(const WriteTable& spec);
std::unique_ptr<Operator> make_check_parquet_types(const CheckParquetTypes& spec);
VerbPtr write_table_verb(WriteTable table);
VerbPtr check_parquet_types_verb(CheckParquetTypes check);
VerbPtr read_rows_verb(ReadRows rows);
VerbPtr read_table_verb(ReadTable table);
VerbPtr write_rows_verb(WriteRows rows);
VerbPtr write_stream_rows_verb(WriteStreamRows stream);
}  // namespace rs
