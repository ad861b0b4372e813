// The table that a job reads: what its options say, and what was recognized in its files.
#pragma once
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/released/revision.h"
#include "base/status.h"
#include "format/data_type.h"
#include "format/table/dialect.h"
#include "format/table/row_syntax.h"

namespace rs {
enum class TableFormat { kNone, kCsv, kJson };
using TableWords = std::map<std::string, std::string>;  // NAME=VALUE behind a source or a sink, as typed.

// What is not set here is recognized.
struct TableOptions {
  std::optional<char> separator, quote;
  std::optional<uint64_t> header;  // Its line, from 1; 0 says that there is none.
  std::vector<std::string> columns;
  std::vector<DecimalMark> decimals;  // One for all columns, or one for each.
  std::vector<uint64_t> offsets;      // For each file the byte at which its rows begin.
  Encoding encoding = Encoding::kAuto;
  bool ragged = false;
  bool guards_formulas = true;            // A sink puts an apostrophe before a formula, and a source removes it.
  const Rules* rules = &current_rules();  // Those of the job.
  bool reads_logs = false;                // A #Fields: line may name its columns.
  std::optional<char> comment;            // 0 says that there are no comments.
  std::optional<bool> backslashes;
  RowSyntax syntax;  // With what only words_of() writes.
  std::string schema;
  std::optional<bool> multiline;    // See SourceTable.
  std::vector<std::string> unique;  // See SourceTable.
  std::string reading;              // See SourceTable.
  bool ignores_directories = false, has_all_names = false;
};
std::span<const std::string_view> table_option_names(bool of_sink, TableFormat format = TableFormat::kCsv);
bool is_released_option(std::string_view name);  // Of a csv: source, in the releases before rows.
// Errors: kBadValue.
StatusOr<TableOptions> parse_table_options(const TableWords& words, bool of_sink = false,
                                           TableFormat format = TableFormat::kCsv);

struct SourceTable {
  TableFormat format = TableFormat::kCsv;
  CsvDialect dialect;
  Encoding encoding = Encoding::kAuto;
  bool ragged = false, has_header = false;
  std::vector<std::string> names;     // Of JSON: the paths that the first records have, joined by dots.
  bool has_all_names = true;          // False if later records of JSON may have others.
  std::vector<DecimalMark> decimals;  // Of CSV: one for each column.
  std::vector<RecordLayout> files;    // A live table has one, whatever it reads.
  RowSyntax syntax;
  std::string description;         // What was recognized, for --plan.
  std::vector<std::string> notes;  // Warnings: the guesses that may make the result wrong.
  std::string schema = {};         // Of a binary format: the columns of all files (format/data_type.h), if known.
  bool guards_formulas = true;     // See TableOptions.
  std::vector<std::string> numeric_dates = {};  // Columns of CSV whose sampled numbers could all be dates.
  // True if records span lines or files are compressed, so that a stream or remote files must be read in order. False
  // if the job declares that each line is a record.
  std::optional<bool> multiline = {};
  std::vector<std::string> partial_names = {};  // Of JSON: the names that some sampled file lacks. It is not recorded.
  std::vector<std::string> unique = {};         // The columns that the source has declared as its key.
  std::string reading = {};                     // Of Avro files. See codecs/container_reading.h.
  // Of CSV and JSON, if SourceSpec::samples_types is set: a kStruct with the inferred types, by distinct names. Of a
  // table of PostgreSQL, it has the columns whose `json` is jsonb there, or whose `text` is character(n).
  DataType sampled_types = {};
};

// Writes down what was recognized as options, for a node, which reads no files to plan a job, and for a state whose
// source cannot be sampled again. An option that older nodes lack is written only if the table needs it.
TableWords words_of(const SourceTable& table);
StatusOr<SourceTable> table_of(TableFormat format, const TableWords& words);
// The same, with a layout for each of the files of JSON, whose words have no offsets.
StatusOr<SourceTable> recorded_table(TableFormat format, const TableWords& words, size_t files);
}  // namespace rs
