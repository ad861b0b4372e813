// Turns JSON objects into rows in the text format of COPY. A member goes to the column with its name.
//
// COPY gives a column its default only if the statement omits it. Rows are therefore encoded in runs that have the same
// list of columns, and each run needs a statement of its own.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "connectors/postgres/table.h"
#include "format/json/scanner.h"
#include "format/text/buffer.h"

namespace rs::postgres {
// Returns the column with exactly this name. Failing that, and if `any_case`, the first whose name differs only in
// case.
std::optional<uint32_t> find_column(const TableColumns& columns, std::string_view name, bool any_case);

std::string json_string_content(const JsonSpan& string, std::string_view json);

class CopyEncoder {
 public:
  struct Options {
    TableColumns columns;
    std::vector<uint32_t> key = {};  // If there is one, each row is followed by an ascending number.
    bool allows_null_keys = false;
    bool any_case = false;       // See find_column().
    bool fills_columns = false;  // A column without a default is set to null if the row has no such member.
  };
  enum class Stop {
    kEnd,
    kOtherColumns,   // The next row begins a run. Call begin_run().
    kUnknownMember,  // The next row has a value for which there is no column.
  };
  explicit CopyEncoder(Options options);

  // Moves rows of the current run from the front of *lines to *out. Errors: kRowRejected.
  StatusOr<Stop> encode(std::string_view* lines, TextBuffer* out);
  void begin_run();
  const std::vector<std::string>& run_columns() const { return run_names_; }
  const std::string& unknown_member() const { return unknown_member_; }

 private:
  static constexpr uint32_t kNoColumn = UINT32_MAX;
  struct Member {
    std::string key;  // As it is spelled in JSON, with its quotes.
    uint32_t column = kNoColumn;
  };
  StatusOr<Stop> read_row(std::string_view line);
  uint32_t column_of(size_t position, const JsonSpan& key, std::string_view line);
  Status write_row(std::string_view line, TextBuffer* out);
  char* put_value(const JsonSpan& value, std::string_view line, Conversion conversion, char* to);

  const Options options_;
  JsonScanner scanner_{{}};
  std::vector<JsonSpan> children_;
  std::vector<Member> members_;   // Those of the previous row, which the next one is likely to repeat.
  std::vector<JsonSpan> values_;  // These four have one element for each column of the table.
  std::vector<uint8_t> is_always_written_, is_in_run_;
  std::vector<uint8_t> refuses_null_;
  std::vector<uint32_t> run_;
  std::vector<std::string> run_names_;
  std::string unknown_member_, scratch_;
  uint64_t rows_ = 0;
};
}  // namespace rs::postgres
