// Bounds the text logs of jobs on this node, which are the files in LOG_ROOT/jobs/JOB/. A task process rotates its own.
// Errors are ignored, because a log never stops a node.
#pragma once
#include <cstdint>
#include <functional>
#include <string>

#include "base/log.h"
#include "io/file.h"

namespace rs {
// Rotates a log that no process holds open, if it has reached its limit.
void rotate_if_full(const LogTarget& log, io::Directory* directory);

// Removes the logs of each job that is not `known` and has not logged since `before_wall_ns`.
void remove_old_job_logs(const std::string& log_root, const std::function<bool(const std::string& job)>& known,
                         int64_t before_wall_ns, io::Directory* directory);
}  // namespace rs
