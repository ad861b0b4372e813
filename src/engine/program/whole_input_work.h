// The work of a DURABLE task whose program needs all of its input, such as sort. The lines are the task's state, in the
// order of the input. The program runs once, in the final epoch, and that epoch's commit holds all of its output.
#pragma once
#include <cstdint>
#include <memory>

#include "engine/task/chunk_router.h"
#include "engine/task/stateful_operator.h"
#include "engine/task/transport.h"

namespace rs {
// For the input, and for the output, of such a program on a cluster. In `run`, --memory bounds them.
constexpr uint64_t kClusterWholeInputBytes = uint64_t{512} << 20;

inline bool has_whole_input(const TaskSpec& task) { return task.program && task.program->whole_input; }

// Each entry of its payloads is one line. They have no keys, so the state cannot be divided among several tasks.
std::unique_ptr<AggregateState> make_collected_lines();

std::unique_ptr<StatefulOperator> make_whole_input_work(const TaskSpec& spec, Chain* chain, const TaskWorld& world,
                                                        const ProgramLimits& limits);
}  // namespace rs
