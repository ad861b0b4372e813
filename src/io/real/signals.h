// INT and TERM as values, and naps: for the code that composes a process.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "base/status.h"

namespace rs::io {
void catch_signals();  // from now on INT and TERM end nobody; HUP too
// The number of signals so far. One that comes within half a second of the last counted one is not counted.
int caught_signals();
int caught_stops();    // The same for INT and TERM alone.
int caught_hangups();  // Every HUP is counted.
int last_signal();     // the number of the newest; 0: none
// How many INTs came since the first call, from which on they end nobody, however many: for a prompt, where one ends
// what runs. TERM and HUP end the process as ever.
int interrupts_so_far();
int caught_interrupts();  // The same number, without a system call.
void nap_ns(int64_t ns);
int64_t own_pid();
bool process_lives(int64_t pid);
// The cores and bytes of memory that this process may use: the machine's, within its CPU affinity and cgroup limits.
uint32_t core_count();
uint64_t memory_size();
std::optional<std::string> stdin_file();                      // the path of stdin, if that is a regular file
StatusOr<std::string> follow_links(const std::string& path);  // kNotFound: nothing there
// Of an absolute path, whose last name, or that of a link that stands there, may be of nothing yet.
StatusOr<std::string> follow_links_to_new(std::string path);
// Lets malloc keep so much freed memory at the top of each heap. Blocks of twice that size return to the kernel at
// once.
void tune_allocator(size_t kept_bytes);
// Tells `zcat FILE |` from `tail -f FILE |`: true if within 0.1 s the pipe is closed or holds 32 KiB. Reads nothing.
bool stdin_comes_in_bulk();
}  // namespace rs::io
