// The last bytes of texts that can only be read from their beginning, so that a row of totals is noticed there too.
#pragma once
#include <memory>
#include <span>
#include <string>

#include "engine/source/split.h"
#include "io/file.h"

namespace rs {
// The result is read forwards, and keeps the last bytes that it has returned in *end.
std::unique_ptr<io::File> keeping_end(std::unique_ptr<io::File> text, std::string* end);

bool are_cheap_to_read_twice(std::span<const InputFile> files);
// Returns the empty text if the file cannot be read, which the job itself reports, or if its text is very long.
std::string end_of_packed_file(const std::string& path, io::Directory& directory);
}  // namespace rs
