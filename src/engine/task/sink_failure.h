// What the tasks of all sinks with a backlog do when their output fails (I5).
#pragma once
#include <cstdint>
#include <string>

#include "base/status.h"
#include "engine/task/transport.h"

namespace rs {
int64_t pause_after_sink_failures(uint32_t failures);  // In nanoseconds, before the next attempt.
// Stores the message with its advice in *failure, and tells the user unless it is the same as before.
void note_sink_failure(const Status& why, TaskId task, JobEvents* events, std::string* failure);
}  // namespace rs
