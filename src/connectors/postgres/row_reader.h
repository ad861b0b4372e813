// Reads JSON objects as rows of a table. A member goes to the column with its name.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "connectors/postgres/table.h"
#include "connectors/postgres/value_converter.h"
#include "format/json/scanner.h"

namespace rs::postgres {
// Returns the column with exactly this name. Failing that, and if `any_case`, the first whose name differs only in
// case.
std::optional<uint32_t> find_column(const TableColumns& columns, std::string_view name, bool any_case);

// All its errors are kRowRejected.
class RowReader {
 public:
  explicit RowReader(TableMapping mapping);
  const TableMapping& mapping() const { return mapping_; }
  const TableColumns& columns() const { return mapping_.table.columns; }

  // Returns false if the row has a value for which there is no column, or only one that must be widened. The line must
  // last until the next call.
  StatusOr<bool> read(std::string_view line);
  Status read_key(std::string_view line);  // The same for a deleted row, whose other members do not matter.
  const std::string& unknown_member() const { return unknown_member_; }
  std::string_view needed_type() const { return needed_type_; }  // Of that member. It is empty if it has no column.

  // These describe the row that read() has accepted. A field is valid until the next call.
  bool has(uint32_t column) const { return values_[column].kind != JsonSpan::Kind::kAbsent; }
  Status field(uint32_t column, Field* field) {
    return converter_.convert(values_[column], line_, columns()[column], field);
  }
  Status key_field(const TableMapping::KeyColumn& key, Field* field);
  // Appends bytes that are equal for two rows only if their keys are spelled alike.
  void put_key_spelling(std::string* out) const;

 private:
  static constexpr uint32_t kNoColumn = UINT32_MAX;
  struct Member {
    std::string key;   // As it is spelled in JSON, with its quotes.
    std::string name;  // The content of that string.
    uint32_t column = kNoColumn;
    bool is_ignored = false, can_widen = false;
  };
  Status scan(std::string_view line);
  const Member& member_at(size_t position, const JsonSpan& key);
  Status check_repeated(size_t position) const;

  const TableMapping mapping_;
  ValueConverter converter_;
  JsonScanner scanner_{{}};
  std::string_view line_;
  std::vector<JsonSpan> children_;
  std::vector<Member> members_;   // Those of the previous row, which the next one is likely to repeat.
  std::vector<JsonSpan> values_;  // One for each column of the table.
  std::string unknown_member_;
  std::string_view needed_type_;
};

Status empty_row_error();
}  // namespace rs::postgres
