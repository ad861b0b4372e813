// How a process that serves a client keeps out of the way of the jobs on its machine, and how it is interrupted.
#pragma once
#include <cstdint>
#include <functional>

namespace rs::io {
void run_at_low_priority(const std::function<void()>& work);  // The threads that `work` starts have that priority too.
void limit_own_memory(uint64_t bytes);                        // Files that the process has mapped do not count.
void interrupt_process(int64_t pid);                          // See interrupts_so_far().
int64_t cpu_time_ns(int64_t pid);  // Of all its threads so far. It is zero if there is no such process.
}  // namespace rs::io
