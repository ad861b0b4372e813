// Finds the operators that read the lines which enter a task's chain.
#pragma once
#include <cstdint>
#include <vector>

#include "engine/graph.h"

namespace rs {
// Returns the RowInput of the first operator or combiner on each path of an input. The reader of a source's table is
// followed by those after it. An output that sends the lines themselves has an empty one. They refer to the task.
std::vector<RowInput> first_readers(const TaskSpec& task, uint32_t input = 0);
}  // namespace rs
