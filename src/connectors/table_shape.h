// What the planner knows about the rows that a sink receives as JSON objects.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace rs {
// These numbers are stored, so new ones go to the end. kNumber is an exact decimal.
enum class ColumnType : uint8_t { kUnknown, kBoolean, kInteger, kNumber, kFloat, kTime, kDuration, kText, kJson };

struct TableShape {
  struct Column {
    std::string name;
    ColumnType type = ColumnType::kUnknown;  // Known only if every value that is not null has this type.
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
};

// The stored form is SinkSpecPhysical::table_shape. The empty text stands for a shape about which nothing is known.
std::string encode_table_shape(const TableShape& shape);
StatusOr<TableShape> decode_table_shape(std::string_view bytes);  // Errors: kStateDamaged.
}  // namespace rs
