// Compares a copy with its source while both are in use (docs/reference/details/copies.md#comparing-a-copy).
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "connectors/postgres/cutover/copy_ends.h"
#include "connectors/postgres/cutover/row_balance.h"

namespace rs::postgres {
struct CompareOptions {
  size_t most_named = 0;    // Of the differing rows of each table.
  int64_t patience_ms = 0;  // For each wait for the source or the job.
  std::function<int64_t()> now_ms;
  std::function<void(int64_t ms)> nap;
};

struct TableComparison {
  TableName source, copy;
  bool has_copy = false;
  std::vector<std::string> missing_columns = {};
  std::vector<std::string> key = {};  // All columns if the table has none.
  RowDifferences rows = {};
  bool is_complete = true;  // It is false if the differences were too many to count.

  bool is_equal() const {
    return has_copy && is_complete && missing_columns.empty() && rows.missing + rows.extra + rows.changed == 0;
  }
};

struct Comparison {
  std::string position = {};  // In the source's log. It is empty if no job follows that.
  std::vector<TableComparison> tables = {};
  std::vector<std::string> warnings = {};
};

StatusOr<Comparison> compare_copy(CopyEnds* ends, const CompareOptions& options);  // Errors: also kNotCompared.
}  // namespace rs::postgres
