// Finds the rows that a query needs of its tables, all at one epoch. It belongs to one thread.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "serve/database.h"
#include "sql/database.h"

namespace rs::serve {
// For each view that a query reads, by its place in the catalog: whether the query uses each of its columns.
using UsedColumns = std::map<size_t, std::vector<bool>>;

class TableReader {
 public:
  // `catalog` is the version for which the query was compiled. Each row gets the parameters, which are JSON, as
  // members, and may lack the columns that are not used. Those must outlive the reader.
  TableReader(Database* database, uint64_t catalog, const Settings& settings, std::span<const std::string> parameters,
              const UsedColumns& used);

  // Passes on blocks of lines until `take` fails, or sets *has_enough. A line is JSON or a binary row.
  using Take = std::function<Status(std::string_view lines, bool* has_enough)>;
  Status read(const sql::TableRead& table, size_t first_block_bytes, const Take& take);
  // Returns the results of JoinedKey::values for the copy of the other table, or nothing if they are too many. The copy
  // is null if the values come from a range.
  using FindKeys = std::function<std::optional<sql::ColumnTest>(const sql::JoinedKey& key, const Spool* other)>;
  // Copies the rows of each table. A table that is joined to few rows is read by their keys. Of a table with needed
  // ends, it copies `end_rows` at each, and those that tie with them.
  StatusOr<std::vector<Spool>> copy(const std::vector<sql::TableRead>& tables, uint64_t end_rows,
                                    const FindKeys& find_keys);
  bool has_read_ends() const { return has_read_ends_; }      // The last copy lacks rows that pass the table's tests.
  bool has_sorted_rows() const { return has_sorted_rows_; }  // It comes from an end, and has no ties.
  uint64_t saved_bytes() const { return saved_bytes_; }      // As JSON, the lines would be about this much longer.
  void release() { snapshot_.reset(); }

 private:
  Status take_snapshot();
  Status visit_rows(const sql::TableRead& table, const views::Snapshot::VisitRow& visit);
  StatusOr<bool> visit_ends(const sql::TableRead& table, const views::Snapshot::VisitRow& visit);
  bool is_indexed(const sql::TableRead& table, size_t column) const;
  double estimated_rows(const sql::TableRead& table) const;

  Database& database_;
  const uint64_t catalog_;
  const Settings& settings_;
  const UsedColumns& used_;
  std::string members_;  // It replaces the closing brace of each row.
  rows::Arena arena_;
  std::vector<rows::Value> values_;
  std::shared_ptr<views::Snapshot> snapshot_;
  uint64_t end_rows_ = UINT64_MAX, saved_bytes_ = 0;
  bool has_read_ends_ = false, has_sorted_rows_ = false;
};

// True if a read has failed because an update has changed the views. The query must be compiled again.
bool is_stale_plan(const Status& error);
}  // namespace rs::serve
