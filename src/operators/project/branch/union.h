// The verb `union`, as the planner sees it.
#pragma once
#include <array>
#include <functional>

#include "base/status.h"
#include "operators/planning/row_builder.h"

namespace rs {
// Makes both inputs write their rows in one form, in which columns are matched by name. It calls end_program(side,
// slot) for each input, which must take that builder's program with the slot as its line. Afterwards the first builder
// describes the rows of both. Errors: kVerbUse.
Status plan_union(std::array<RowBuilder*, 2> inputs, const std::function<void(size_t, rows::Slot)>& end_program);
}  // namespace rs
