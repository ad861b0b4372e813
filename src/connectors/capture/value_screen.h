// Finds the values of a followed table that no line can hold: texts that are not UTF-8, and those that make a row
// longer than any line. With bad_values=null it replaces them by null. Pure.
#pragma once
#include <set>
#include <string>
#include <utility>

#include "connectors/capture/followed_tables.h"
#include "connectors/capture/row_lines.h"

namespace rs::postgres {
// The advice for a row that the job cannot read, and that no higher --max-line admits.
constexpr const char* kBadValueAdvice =
    "update the job with bad_values=null after its source, which reads such values as null; or correct or delete "
    "that row, and resume the job";

class ValueScreen {
 public:
  explicit ValueScreen(FollowedTables* tables) : tables_(*tables) {}  // They must outlive it.

  // It may replace a value of the key too. Errors: kTableChanged.
  Status check_texts(const SourceInput& input, const SourceTable& table, Cells* row);
  // Returns false if the row does not fit into a line. The outcome depends on the row alone, so the deletion of a row
  // without a key finds what its insertion has written.
  bool make_fit(const SourceInput& input, RowLines* lines, Cells* row);

 private:
  void replace_by_null(const SourceTable& table, size_t column, const char* fault, Cells* row);

  FollowedTables& tables_;
  std::set<std::pair<uint32_t, std::string>> noted_;  // The tables and columns that have had their note.
};
}  // namespace rs::postgres
