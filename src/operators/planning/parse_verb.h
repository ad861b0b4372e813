// parse FORMAT [from COLUMN], and what the verbs with a list of columns share.
#pragma once
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "operators/descriptor.h"
#include "operators/planning/row_builder.h"

namespace rs {
StatusOr<PlannedVerb> plan_parse(const VerbCall& call, RowBuilder* rows);
// Puts the pattern of `regex RE` in quotes unless it has some, so that the arguments can stand in a one-liner.
std::string with_quoted_pattern(std::string_view arguments);

// True if the list of `by` or `select` has more than names of columns: a new name, a `*` or an expression.
bool is_expression_list(VerbWords argv, std::string_view text);
StatusOr<ColumnArguments> parse_column_list(const VerbCall& call, const RowScope& rows);
// The columns that such a list names or computes. With `adds`, one that is given a name is also set in the rows.
StatusOr<std::vector<RowColumn>> plan_column_list(const ColumnArguments& list, std::string_view text, bool adds,
                                                  RowBuilder* rows);
Status refuse_directions(std::span<const rows::ListItem> items);  // Only `top` and `sort` take asc and desc.
}  // namespace rs
