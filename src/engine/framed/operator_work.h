// An operator as the work of a DURABLE task (docs/internals/design/programs.md#operators-with-state).
#pragma once
#include <memory>

#include "engine/graph.h"
#include "engine/program/program_work.h"
#include "engine/task/stateful_operator.h"

namespace rs {
// In ProgramSpec::env: the operator gets `end` when the watermark says that its input has ended, although the job goes
// on.
constexpr char kEndsWithInputVariable[] = "RAINSTORM_ENDS_WITH_INPUT=1";

// True if the task runs an operator whose input is routed by key. Only such an operator has state.
bool has_keyed_operator(const Graph& graph, TaskId task);

// The empty state of an aggregate or a keyed operator. Null for any other task.
std::unique_ptr<AggregateState> make_task_state(const Graph& graph, TaskId task);

// The arguments that are pointers or references must outlive the result.
std::unique_ptr<StatefulOperator> make_operator_work(const TaskSpec& spec, bool keyed, Chain* chain,
                                                     io::Children* children, io::Clock* clock,
                                                     const ProgramPolicy& policy = {}, Scratch* scratch = nullptr);
}  // namespace rs
