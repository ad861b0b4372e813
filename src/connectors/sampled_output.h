// Estimates how much of an input its stages pass on, so that a join in verbs can store the side that is smaller after
// its filters (docs/internals/design/sql.md#estimates).
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>

#include "engine/source/source.h"

namespace rs {
// Lists the splits, which leaves out the row groups that statistics exclude, and passes a few of them through the
// stages of the task. The source is a new one for this input, and is used up. Returns the bytes that the task would
// send for the whole input, or nothing if the splits cannot be read at once or a stage fails.
std::optional<uint64_t> sampled_output_bytes(const Graph& job, TaskId task, size_t input, Source* source);
}  // namespace rs
