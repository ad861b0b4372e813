// Lets the tasks of a job with views share a few processes on a cluster, because such a job has many small tasks.
#pragma once

#include <cstdint>
#include <vector>

#include "engine/graph.h"

namespace rs {

// Returns the processes in this order: one for each source, one for the views and their sinks, at most `nodes` for the
// tasks without a program, and one for each program and each other sink.
std::vector<std::vector<TaskId>> shared_processes(const Graph& graph, uint32_t nodes);

bool is_shared_process(const Graph& graph, const std::vector<TaskId>& process);  // It has several stages.

}  // namespace rs
