// Writes a RowBatch, with the same result as if its rows were written one at a time.
#pragma once
#include <map>
#include <span>
#include <string>
#include <vector>

#include "connectors/postgres/key_spellings.h"
#include "connectors/postgres/row_batch.h"
#include "connectors/postgres/sql_session.h"

namespace rs::postgres {
// All arguments must outlive the writer.
class BatchWriter {
 public:
  BatchWriter(SqlSession* session, const TableMapping* mapping, const RowBatch* batch, KeySpellings* spellings)
      : session_(*session), mapping_(*mapping), batch_(*batch), spellings_(*spellings) {}

  Status write();
  Status remove();  // Deletes the rows with the keys of the batch, or without a key one copy of each row.

 private:
  Status check_values(uint32_t column);
  StatusOr<bool> write_together();
  Status write_in_order(size_t* next_row);
  bool has_ambiguous_key() const;
  std::map<RowShape, std::vector<size_t>> rows_by_key_shape() const;
  StatusOr<SqlRows> stored_keys(const RowShape& shape, std::span<const size_t> rows);
  Status check_stored_keys();
  StatusOr<std::vector<size_t>> release_keys(const RowShape& shape, std::span<const size_t> rows);
  std::vector<std::string> parameters(std::span<const size_t> rows, std::span<const RowShape> shapes) const;

  SqlSession& session_;
  const TableMapping& mapping_;
  const RowBatch& batch_;
  KeySpellings& spellings_;
};

// A policy hides rows from DELETE without an error. This rejects the deletion if one of its rows is still there.
Status check_deleted(SqlSession* session, const TableMapping& mapping, const RowShape& shape,
                     const std::vector<std::string>& parameters);
}  // namespace rs::postgres
