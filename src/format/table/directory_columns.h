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
// Returns one value for each member of `columns`. It is null if the path has no such directory.
std::vector<DirectoryColumn> directory_columns(std::string_view path, const DataType& columns);
// Returns a kStruct whose members are kInt64 or kDate if all their values are, and otherwise kText.
DataType directory_schema(std::span<const std::string> paths);

std::string json_key_of(const DirectoryColumn& column);  // With its quotes.
}  // namespace rs
