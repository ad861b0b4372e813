// The paths under which a job's programs find the files that were sent with them.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>

namespace rs {
// The limits of one job, after all resumes and updates.
constexpr size_t kMostShippedFiles = 2000;  // A local file can have two paths, so this is twice the client's limit.
constexpr size_t kMostShippedFileBytes = size_t{256} << 20;
constexpr size_t kMostRequirementsBytes = size_t{256} << 10;

// Removes ".", doubled slashes and each ".." that follows a name, without looking at a disk. The result is absolute,
// or relative with ".." only at its start; it is empty for the working directory.
std::string normal_path(std::string_view path);

// Whether `path` is normalized and can name a file.
bool is_shipped_path(std::string_view path);
}  // namespace rs
