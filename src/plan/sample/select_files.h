// Finds the files that a job need not read, because its first filters drop all rows of their directories.
#pragma once
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "plan/sample/recognize.h"

namespace rs {
// Returns the filters through which all rows of an input pass before any other stage or branch.
std::vector<StageSpec> leading_filters(const JobSpec& job, size_t input);
// Returns the stored FileFilter for the conditions among them that use only columns of directories, or an empty text.
std::string file_filter_of(const JobSpec& job, size_t input, const SourceTable& table);

// Followed logs are read whatever their directories are.
inline bool skips_files(const SourceSpec& source) { return !source.unbounded() || source.is_external(); }

// Returns the indexes of the paths to read. If none matches, the first one remains, so that the table has columns.
// Unless the source has its table, this samples up to four files, and also returns those that shape the table.
std::vector<size_t> select_files(const JobSpec& job, size_t input, std::span<const std::string> paths,
                                 const std::function<StatusOr<TableSample>(size_t)>& sample);
}  // namespace rs
