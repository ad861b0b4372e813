// `grep -f FILE` becomes `grep -e PATTERNS` when the job starts: the patterns are a part of the job, so a state that
// began with others refuses these, and no task reads a file of its own.
#pragma once
#include "base/status.h"
#include "io/file.h"
#include "plan/job.h"

namespace rs {
// Errors: kNoInput, kInputUnread. What only grep itself can read (options of its own, a file without a line) is left
// to it. It also warns of what the files of plain lines show (plan/sample/doubtful_lines.h).
Status take_in_patterns(io::Directory* files, JobSpec* job);
}  // namespace rs
