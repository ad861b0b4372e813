// Chooses the key or the index of a view that finds the rows for a query's conditions. Pure.
#pragma once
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
}  // namespace rs::serve
