// The source `range:N`, whose lines are the numbers from 0 to N - 1. It is read as one file that is computed on demand,
// so its splits, positions and clocks are those of any file.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>

#include "connectors/connector.h"

namespace rs {
// Each of these requires a source `range:N` that the parser has accepted.
uint64_t range_count(const SourceAddress& source);
InputFile range_file(const SourceAddress& source);
std::string range_beginning(const SourceAddress& source, size_t most_bytes);  // It consists of whole lines.
}  // namespace rs
