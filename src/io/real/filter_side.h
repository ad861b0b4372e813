// What a companion program (io/filter.h) itself needs from the system.
#pragma once
#include <string>

#include "io/real/descriptor.h"

namespace rs::io {
// Ignores SIGTERM. A service manager sends it to all processes of a job, which may need this one to stop in order.
void prepare_filter();

// Appends up to `most` bytes, and returns false at the end of the input. It fails with kCancelled once nobody reads
// standard output any more.
StatusOr<bool> append_input(int descriptor, size_t most, std::string* to);
StatusOr<std::string> read_standard_input(size_t size);  // Returns fewer bytes only at its end.

// Copies the rest of standard input to a file without a name in TMPDIR, which can be read at any offset.
StatusOr<Descriptor> spool_standard_input();
StatusOr<Descriptor> open_for_reading(const std::string& path);
void rewind_input(int descriptor);  // Of one of these files.
}  // namespace rs::io
