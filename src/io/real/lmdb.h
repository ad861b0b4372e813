// Sorted files in LMDB (docs/internals/formats/views.md). Each writer creates its own file in a directory, and the link
// `current` there names the one that is published.
#pragma once
#include <cstdint>
#include <memory>
#include <string>

#include "io/sorted_file.h"

namespace rs::io {
// Creates the directory if necessary. Publishing the file removes those of lower incarnations.
StatusOr<std::unique_ptr<SortedFile>> create_lmdb(const std::string& directory, uint64_t incarnation);
// The file has no name and no readers, and vanishes with the object.
StatusOr<std::unique_ptr<SortedFile>> create_private_lmdb(const std::string& directory);
// It follows the link, so it finds the file of each later writer. Any number of threads may have readers of one
// directory, but not in the process of its writer.
std::unique_ptr<SortedFileReader> read_lmdb(std::string directory);
// Removes the directory with all that it holds. Its readers find no file from then on.
void remove_lmdb_directory(const std::string& directory);
}  // namespace rs::io
