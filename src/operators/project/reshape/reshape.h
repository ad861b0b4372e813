// Plans the verbs that change which columns the rows have. Each plan_ function is a VerbDescriptor::plan_rows.
#pragma once
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "operators/descriptor.h"
#include "operators/planning/row_builder.h"

namespace rs::reshape {
constexpr size_t kMaxPivotColumns = 1000;

StatusOr<PlannedVerb> plan_drop(const VerbCall& call, RowBuilder* rows);
StatusOr<PlannedVerb> plan_rename(const VerbCall& call, RowBuilder* rows);
StatusOr<PlannedVerb> plan_pivot(const VerbCall& call, RowBuilder* rows);
StatusOr<PlannedVerb> plan_unpivot(const VerbCall& call, RowBuilder* rows);

// Each of these is a VerbDescriptor::column_names.
StatusOr<std::vector<std::string>> names_in_pivot(VerbWords argv);
StatusOr<std::vector<std::string>> names_in_unpivot(VerbWords argv);

// Removes columns that find_listed() has returned. Rows with fixed columns must keep one.
void remove_columns(std::span<const RowColumn> columns, RowBuilder* rows);
}  // namespace rs::reshape
