// What a process does when the system refuses it memory, as happens under `ulimit -v`. The caller cannot recover from
// that, so the process prints an error and exits. Its state and output are then as after any crash.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "base/status.h"

namespace rs::io {
// Makes a failed allocation, and a thread that cannot start, call exit_out_of_memory(). Under a limit, it also keeps
// malloc from reserving address space for each thread. Call it before the first thread starts.
void handle_out_of_memory();

Status out_of_memory_error();
// Replaces the text that exit_out_of_memory() prints, which cannot be formatted then. Any thread may call it.
void set_out_of_memory_report(const std::string& text);
[[noreturn]] void exit_out_of_memory();

// The bytes that the process can still map under `ulimit -v` and `ulimit -d`. It is empty if neither is set.
std::optional<uint64_t> address_space_left();
}  // namespace rs::io
