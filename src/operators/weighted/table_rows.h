// The rows of a changing table in binary (docs/internals/design/served-views.md#binary-rows). Such a row and a tab
// take the place of a line. A row that has no binary form stays a line.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/operator_spec.h"
#include "rows/formats/binary_row.h"

namespace rs::weighted {
// These two return any other line as it is. The result may refer to *buffer.
std::string_view binary_line(const rows::RowLayout& layout, std::string_view line, std::string* buffer);
std::string_view json_line(const rows::RowLayout& layout, std::string_view line, std::string* buffer);

// Returns null unless the verb is a table that emits its rows with weights. An empty layout keeps them as lines.
const std::vector<std::string>* table_layout_of(const OperatorSpecPtr& verb);
OperatorSpecPtr with_table_layout(const OperatorSpec& table, std::vector<std::string> layout);

// Returns the members that are read from the lines of a table's task, beginning with those of its widest reader.
// Returns nothing if a reader needs the lines themselves, or a part of a member.
std::optional<std::vector<std::string>> members_read(const TaskSpec& task);
}  // namespace rs::weighted
