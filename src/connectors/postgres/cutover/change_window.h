// Collects the transactions that the stream of a slot sends, as changes of compared tables.
#pragma once
#include <map>
#include <span>
#include <vector>

#include "connectors/postgres/cutover/compared_table.h"
#include "connectors/postgres/cutover/row_balance.h"

namespace rs::postgres {
class ChangeWindow {
 public:
  // The session computes the forms of values. It and the tables must outlive the window.
  ChangeWindow(std::span<const ComparedTable> tables, SqlSession* sql, Lsn end)
      : tables_(tables), sql_(*sql), end_(end) {}

  Status take(std::string_view message);             // Errors: also kNotCompared.
  bool is_complete() const { return is_complete_; }  // It has all transactions that commit before `end`.

  std::vector<std::vector<RowChange>> transactions;
  std::vector<Lsn> commits;  // The place at which each of them ends.

 private:
  struct Layout {
    size_t table = 0, width = 0;
    std::vector<size_t> places = {};  // Of the compared columns among those of the stream.
  };
  Status take_relation();
  Status take_change();
  StatusOr<OwnedRow> row_of(const Layout& layout, const Cells& cells);

  const std::span<const ComparedTable> tables_;
  SqlSession& sql_;
  const Lsn end_;
  StreamMessage message_;
  std::map<uint32_t, Layout> layouts_;  // By the OID of the table.
  std::vector<RowChange> open_;
  bool is_in_transaction_ = false, is_complete_ = false;
  size_t bytes_ = 0;
};
}  // namespace rs::postgres
