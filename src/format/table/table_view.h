// Reads a file of a table whose layout the planner has not recorded, such as an object in S3. States hold offsets into
// the resulting text, so it depends on the file and the FileLayout alone, and never changes with a release.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "format/table/dialect.h"
#include "io/file.h"

namespace rs {
struct FileLayout {
  RecordLayout records;  // With kLines, the table is CSV in which each line is a row.
  // If these are given, the cells of a CSV file with another header are moved to these columns.
  std::vector<std::string> names = {};
  Encoding encoding = Encoding::kAuto;
  bool ragged = false;
  std::string reading = {};        // Of container files (codecs/container_reading.h), whose lines need no view.
  bool refuses_long_rows = false;  // Ragged rows may only lack cells.
};
std::string encode_table_layout(FileLayout layout);
std::optional<FileLayout> decode_table_layout(std::string_view bytes);

// Returns the position in `header` of each of `names`, or kAbsentColumn.
std::vector<uint32_t> column_positions(const std::vector<std::string>& names, const std::vector<std::string>& header);

// Each record of the result is one line. The first read must start at a record, and each later one where the last one
// ended. Errors: those of the text, kBrokenJson, and kTableUnclear for a header with a column that the table lacks.
std::unique_ptr<io::File> table_view(std::unique_ptr<io::File> text, const FileLayout& layout, std::string name);
}  // namespace rs
