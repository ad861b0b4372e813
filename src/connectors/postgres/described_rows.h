// Rows of several tables can share one input. Each then begins with a member that describes its table, so a sink needs
// no memory of earlier epochs, and no connection to the source (docs/internals/formats/postgres.md).
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "connectors/capture/source_table.h"
#include "connectors/table_shape.h"

namespace rs::postgres {
constexpr char kTableMember[] = "#table";

// Returns the member with its name. Unless `is_exact`, it changes only if the job's type of a column does, or that of
// its exact copy.
std::string table_member(const SourceTable& table, bool is_exact = false);
// Any new edition makes all rows of the table differ from those that the job has. The first adds nothing to the member.
std::string in_edition(std::string member, uint32_t edition);
// Returns the member of a mark that only announces columns which are null in all rows. No rows need to follow it.
std::string as_extension(std::string member);
inline bool is_extension(std::string_view description) { return description.ends_with(".+"); }
SourceColumn as_a_copy_has_it(const SourceColumn& column);  // It has only its name, and its type if that is built in.
// True if the rows of the input hold each value of the type json as a string, which keeps its line breaks.
inline bool has_json_texts(const SourceTable& input) {
  return input.is_copied_exactly && input.capture.rows_for == RowsFor::kTables;
}
// Returns the value of the member, or an empty text if the JSON object does not begin with it.
std::string_view description_in(std::string_view row);
std::string_view members_after_description(std::string_view row);  // They end with the closing brace.
std::optional<SourceTable> decode_description(std::string_view description);

// A row without further members is the mark of its table. It arrives when the table is new or has another description,
// and all rows of the table arrive in the same epoch.
inline bool is_table_mark(std::string_view row) { return members_after_description(row) == "}"; }

// True if the sink takes the table and the key of each row from its description.
bool takes_described_rows(const TableShape& shape);
TableShape shape_of_table(const SourceTable& table);  // As a job that copies only this table would have it.
std::string with_table_name(std::string_view pattern, std::string_view name);  // It replaces the * of the pattern.
}  // namespace rs::postgres
