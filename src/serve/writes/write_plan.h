// Resolves the names of a write against its table, and spells the queries that compute its rows. Pure.
#pragma once
#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "serve/writes/writable_table.h"
#include "serve/writes/write_command.h"

namespace rs::serve {
// The command must outlive it.
class WritePlan {
 public:
  static StatusOr<WritePlan> of(const WriteCommand& command, std::shared_ptr<WritableTable> table);

  const std::shared_ptr<WritableTable>& table() const { return table_; }
  // Returns the places of the columns that an INSERT or a COPY fills, if its rows have so many values.
  StatusOr<std::vector<size_t>> filled_columns(size_t values) const;
  size_t listed_columns() const { return listed_.size(); }  // Without a list, these are all columns.
  const std::vector<size_t>& assigned_columns() const { return assigned_; }

  // It has the rows of VALUES, in the types of these columns.
  std::string values_query(std::span<const size_t> filled) const;
  // It makes whole rows of an input whose columns have the names of input_name(), and stand for these.
  std::string conversion_query(std::span<const size_t> filled) const;
  // It has the key and the assigned values of each row that changes. With ON CONFLICT, its input has the columns of
  // the table, and then those of `excluded`.
  std::string change_query() const;
  std::string returning_query() const;  // Its input has the columns of the table.

  static std::string input_name(size_t place) { return "c" + std::to_string(place); }

 private:
  WritePlan(const WriteCommand& command, std::shared_ptr<WritableTable> table)
      : command_(&command), table_(std::move(table)) {}
  Status check_key() const;
  std::string typed(const WrittenValue& value, size_t column) const;

  const WriteCommand* command_;
  std::shared_ptr<WritableTable> table_;
  std::vector<size_t> listed_, assigned_;
};
}  // namespace rs::serve
