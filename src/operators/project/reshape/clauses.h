// Reads the lists of names, and the clauses between keywords, that the verbs of this directory take.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operators/operands.h"
#include "operators/planning/row_builder.h"
#include "rows/expr/syntax.h"

namespace rs::reshape {
// Removes a keyword that stands outside quotes and parentheses from *text, and all that follows it. Returns the latter,
// after as many spaces as keep the offsets of errors, or nothing if there is no such keyword.
std::optional<std::string> cut_clause(std::string_view keyword, std::string* text);

// Parses a list without `asc` and `desc`. Unless `allows_names`, it refuses NAME = VALUE and VALUE as NAME too.
StatusOr<std::vector<rows::ListItem>> parse_items(std::string_view text, bool allows_names);
// The value of an item as a name: without its quotes if it has any, and otherwise as it was typed.
std::string name_in(const rows::ListItem& item, std::string_view text);

// Returns the column that each item names. Each is a whole column or a member of the records, and none is listed twice.
StatusOr<std::vector<RowColumn>> find_listed(const std::vector<rows::ListItem>& items, std::string_view text,
                                             RowBuilder* rows);
}  // namespace rs::reshape
