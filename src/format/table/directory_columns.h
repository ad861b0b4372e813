// The columns that directories such as day=2026-03-01 give to the rows of a file (docs/guides/partitions.md). Replays
// compare these values, so they depend on the path alone and never change with a release.
#pragma once
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "format/data_type.h"

namespace rs {
struct DirectoryColumn {
  std::string name, json;
  std::string cell = {};  // The value as the content of a CSV cell. It is empty for null.
};

// Returns the columns of all such directories, outermost first. Of two with the same name, the inner one counts.
std::vector<DirectoryColumn> directory_columns(std::string_view path);
// Returns one value for each member of `columns`. It is null if the path has no such directory. `file` is the number of
// the file among those of its source.
std::vector<DirectoryColumn> directory_columns(std::string_view path, const DataType& columns, size_t file = 0);
// Returns a member for those `columns` whose value is the name of the file. A job reads a local file by another path
// than the user knows, so the member's type lists the names by their numbers. Without `files`, the value is the path.
DataType file_name_column(std::string name, std::span<const std::string> files);
inline bool is_file_name_column(const DataType& column) {
  return column.kind == DataType::Kind::kStruct && column.children.size() == 1;
}
// Returns a kStruct whose members are kInt64 or kDate if all their values are, and otherwise kText.
DataType directory_schema(std::span<const std::string> paths);

std::string json_key_of(const DirectoryColumn& column);  // With its quotes.
}  // namespace rs
