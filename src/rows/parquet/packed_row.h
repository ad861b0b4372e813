// A row on its way to a Parquet or Avro file, with its values as the file stores them
// (docs/internals/design/rows.md#packed-rows-for-a-file). It is a typed line whose first cell is a packed zero. The
// other cells are texts, or packed integers that hold a number's digits, a double's bits, a date's days or a
// timestamp's microseconds.
#pragma once
#include <memory>
#include <string_view>

#include "format/data_type.h"
#include "rows/formats/format.h"
#include "rows/vector/packed.h"

namespace rs::rows {
inline bool is_packed_row(std::string_view line) { return is_packed(line); }  // A line of JSON begins with a brace.

bool has_packed_form(const DataType& column);

// Writes a packed row if each value has exactly the type of its column in Write::packed_schema, and otherwise JSON.
std::unique_ptr<FormatStep> make_packed_row_writer(const Write& write);
}  // namespace rs::rows
