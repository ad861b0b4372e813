// Zeroed memory for tables. Above 64 KiB it comes straight from the kernel, and from 2 MiB up on huge pages where the
// system grants them, because a table that is probed at random would otherwise spend its time in TLB misses.
#pragma once
#include <cstddef>

namespace rs::io {
// Aborts when the system has no memory: an aggregate can't go on without it, and its state is in the log.
void* allocate_pages(size_t bytes);
// Releases all that was allocated at once, or a part of whole pages that is larger than 64 KiB.
void release_pages(void* pages, size_t bytes);
}  // namespace rs::io
