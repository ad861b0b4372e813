// What the planner knows about the rows that a sink receives as JSON objects.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "format/data_type.h"

namespace rs {
// With stale=delete, this line comes first in one epoch, and deletes all rows of the table. It has no sign.
constexpr std::string_view kClearTableLine = "!";

struct TableShape {
  struct Column {
    std::string name;
    DataType type = {};  // Without `has_final_types`, it is known only for the result of an expression.
  };
  std::vector<Column> columns = {};   // Every row has these members.
  bool open = true;                   // Rows may have further members. Otherwise theirs are in the order of `columns`.
  std::vector<std::string> key = {};  // If it is not empty, a row replaces an earlier one with equal values here.
  // The types that a binary source or an expression has given to the columns (format/data_type.h), or `any`.
  std::string schema = {};
  // Each line begins with + or -, and the latter deletes the row with its key. An epoch has at most one line for a key.
  // If the key is empty, the table has at most one row.
  bool has_signs = false;
  // Unless it is zero, the sinks with the same number commit together, and the last of them gets the lines of all. Each
  // line then begins with the place of its table among those, in decimal digits from 0.
  uint32_t transaction = 0;
  bool has_final_types = false;  // See Rules.
};

// Returns a kStruct with the members of `schema` and the other columns. The type in `columns` wins unless it is kAny.
DataType column_types_of(const TableShape& shape);

// Marks the numbers among the columns as inferred, so that a sink widens them when their source has.
void let_numbers_widen(DataType* columns);

// The stored form is SinkSpecPhysical::table_shape. The empty text stands for a shape about which nothing is known.
std::string encode_table_shape(const TableShape& shape);
StatusOr<TableShape> decode_table_shape(std::string_view bytes);  // Errors: kStateDamaged.
}  // namespace rs
