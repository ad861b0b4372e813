// The form in which the rows of a query are printed.
#pragma once
#include <cstdint>
#include <string>

#include "base/status.h"

namespace rs {
// kDefault is a table on a terminal, and otherwise the lines of the job. kPython is for the Python package
// (docs/internals/formats/python.md).
enum class ResultFormat : uint8_t { kDefault, kTable, kCsv, kTsv, kJson, kMarkdown, kPython };

StatusOr<ResultFormat> parse_result_format(const std::string& word);  // Of --format. An empty word is kDefault.

struct ResultStyle {
  ResultFormat format = ResultFormat::kDefault;
  bool is_implied = false;  // The prompt has chosen the format, and not the user.
  bool warns_in_json = false;
  // These apply to a table.
  bool has_summary = false;  // It has the types of its columns and the number of its rows.
  bool elides = false;       // Of a long finite result, it has only the first and the last rows.
  bool is_expanded = false;  // Each value has a line of its own.

  bool has_format() const { return format != ResultFormat::kDefault; }
};

Status format_clash(const std::string& other, const std::string& next);  // The error for --format with `other`.
Status format_without_query();
}  // namespace rs
