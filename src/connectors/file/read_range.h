// Reads a range of a file, which may take several calls. Both functions read less only at the end of the file.
#pragma once
#include <span>
#include <string>

#include "io/file.h"

namespace rs {
StatusOr<size_t> read_into(io::File& file, uint64_t offset, std::span<char> to);
StatusOr<std::string> read_range(io::File& file, uint64_t offset, size_t most);
}  // namespace rs
