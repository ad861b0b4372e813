// Chooses the key or the index of a view that finds the rows for a query's conditions. Pure.
#pragma once
#include <optional>
#include <span>
#include <vector>

#include "rows/value/value.h"
#include "sql/database.h"
#include "views/reader.h"

namespace rs::serve {
// The ranges are disjoint, and hold at least the rows that pass all tests. One without bounds is the whole view.
std::vector<views::KeyRange> ranges_for(const views::Definition& view, const std::vector<DataType>& columns,
                                        const std::vector<sql::ColumnTest>& tests,
                                        std::span<const rows::Value> parameters);

struct EndRange {
  views::KeyRange range;
  size_t prefix_bytes = 0;  // Of each key, before the part of the end's column.
};
// Returns a range that begins at this end, unless there is none or the tests allow a narrower one.
std::optional<EndRange> range_for_end(const views::Definition& view, const std::vector<DataType>& columns,
                                      const std::vector<sql::ColumnTest>& tests,
                                      std::span<const rows::Value> parameters, const sql::OrderEnd& end);
}  // namespace rs::serve
