// A changing table keeps each row in the place of a typed line: as a binary row followed by a tab, or as the line
// itself if the row has no binary form (docs/internals/design/served-views.md#binary-rows).
#pragma once
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/operator_spec.h"
#include "rows/formats/binary_block.h"

namespace rs::weighted {
// These two return any other line as it is. The result may refer to *buffer.
std::string_view binary_line(const rows::RowLayout& layout, std::string_view line, std::string* buffer);
std::string_view json_line(const rows::RowLayout& layout, std::string_view line, std::string* buffer);

// Returns null unless the verb is a table that emits its rows with weights. An empty layout keeps them as lines.
const std::vector<std::string>* table_layout_of(const OperatorSpecPtr& verb);
OperatorSpecPtr with_table_layout(const OperatorSpec& table, std::vector<std::string> layout);

// `line` ends with the tab before its weight.
void put_weighted_line(std::string_view line, int64_t weight, std::string* lines);

// Returns null unless all the readers can take their columns from binary rows with this layout.
std::unique_ptr<rows::BinaryBlock> block_for(const rows::RowLayout& layout, std::span<const RowInput> readers);

// The same for all readers of a table. Unless it returns null, the table emits vectors.
std::unique_ptr<rows::BinaryBlock> block_for(const rows::RowLayout& layout, const TaskSpec& table);
bool emits_vectors(const TaskSpec& task);

// Returns the members that are read from the lines of a table, beginning with those of its widest reader.
// Returns nothing if a reader needs the lines themselves, or a part of a member.
std::optional<std::vector<std::string>> members_read(std::span<const RowInput> inputs);
}  // namespace rs::weighted
