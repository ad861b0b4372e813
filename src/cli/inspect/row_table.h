// Turns the lines of a stage or a sink into the JSON of a table (the schema Table in docs/api/openapi.yaml). Pure.
#pragma once
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/client/fields.h"
#include "plan/bind/stage_output.h"

namespace rs {
constexpr size_t kMaxJsonColumns = 64;  // Further keys of JSON records are not shown.

// Shows the last `most_rows` rows of the complete `lines`. With `latest_by_key`, a row of an aggregate replaces the
// earlier ones with its key. If the lines do not have this shape, they are shown as they are.
Json row_table(const RowShape& shape, std::string_view lines, size_t most_rows, bool latest_by_key = false);

// Shows all of `lines`, which have no header. Records have all columns of the shape, even if there is no row.
Json preview_table(const RowShape& shape, std::string_view lines);

// Shows the lines of CurrentRows.
Json current_table(const RowShape& shape, std::string_view lines, bool has_more);

// The late rows, or the other rows, among the lines of a quarantine.
Json quarantine_rows(std::string_view lines, bool late);

// The names and the values of a JSON object, in which numbers keep their digits. Returns nothing for any other line.
using RecordCells = std::vector<std::pair<std::string, std::optional<std::string>>>;
std::optional<RecordCells> record_cells(std::string_view line);
}  // namespace rs
