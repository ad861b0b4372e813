// The table that a job reads: what its options say, and what was recognized in its files.
#pragma once
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/status.h"
#include "format/table/dialect.h"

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
  bool guards_formulas = true;  // Of a sink.
};
std::span<const std::string_view> table_option_names(bool of_sink);
StatusOr<TableOptions> parse_table_options(const TableWords& words, bool of_sink = false);  // kBadValue

struct SourceTable {
  TableFormat format = TableFormat::kCsv;
  CsvDialect dialect;
  Encoding encoding = Encoding::kAuto;
  bool ragged = false, has_header = false;
  std::vector<std::string> names;     // Of JSON: the paths that the first records have, joined by dots.
  bool has_all_names = true;          // False if later records of JSON may have others.
  std::vector<DecimalMark> decimals;  // Of CSV: one for each column.
  std::vector<RecordLayout> files;
  std::string description;         // What was recognized, for --plan.
  std::vector<std::string> notes;  // What a person should know of it in any case.
};

// A node plans a job without reading its files, so the submitter writes down what it recognized as options.
TableWords words_of(const SourceTable& table);
StatusOr<SourceTable> table_of(TableFormat format, const TableWords& words);
}  // namespace rs
