// Warns when the first local file of plain lines shows that the job would misread it.
#pragma once
#include "io/file.h"
#include "plan/job.h"

namespace rs {
// Adds to JobSpec::notes. It opens files only for the few stages that are concerned, and ignores every error.
void note_doubtful_lines(io::Directory& files, JobSpec* job);
}  // namespace rs
