// Divides the memory limit of a process among its tasks (docs/internals/design/memory.md#the-budget).
#pragma once
#include <cstdint>
#include <span>

#include "engine/graph.h"
#include "engine/spill/scratch.h"

namespace rs {
// Returns the sizes for each of the tasks that share a process. The caller adds the directory.
ScratchOptions divide_memory(uint64_t process_bytes, std::span<const TaskSpec* const> tasks);

constexpr uint64_t kFewestSplitBytes = 64u << 10;  // No limit of memory makes splits shorter.

// Shortens splits and epochs so that the combiners of `sources` tasks in one process stay within their share. Recorded
// epochs keep their splits, so a job may be resumed with another limit.
void fit_epochs_to_memory(uint64_t process_bytes, size_t sources, Graph* graph);

// Every task has buffers of a fixed size, so a small limit allows only a few tasks for each stage.
uint32_t cores_within(uint64_t process_bytes, uint32_t cores);
}  // namespace rs
