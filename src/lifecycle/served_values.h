// Turns the values in the rows of a view back into those that the view's query has computed. A view stores them as
// JSON, which has no times and one kind of number, so the type of a column tells what its values were. Pure.
#pragma once

#include <optional>
#include <string_view>

#include "format/data_type.h"
#include "lifecycle/rewritten_edge.h"
#include "rows/value/arena.h"
#include "rows/value/value.h"

namespace rs {

// Says what else the values of a view may have been, which JSON does not keep.
struct ValueOrigins {
  bool has_cells = false;          // Some were parsed from a format without types, such as CSV.
  bool has_decimal_marks = false;  // A text from there knows how its column writes numbers.
};
ValueOrigins value_origins(const GroupGraph& graph, const GroupEdge& edge);  // Of all that comes before the edge.

bool can_restore_values(const ViewTerms::Column& column, const DataType& type, ValueOrigins origins);

// The result has the same text as the original value, so it falls into the same group as later rows do. There is none
// if the original cannot be told. REQUIRES: can_restore_values().
std::optional<rows::Value> restored_value(std::string_view binary_row, const ViewTerms::Column& column,
                                          const DataType& type, rows::Arena* arena);

}  // namespace rs
