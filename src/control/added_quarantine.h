// Gives a submitted job the quarantine that it was started without (E19). Pure.
#pragma once
#include "control/submitted_job.h"

namespace rs {
// Returns the same layout with one more task, which has the last process to itself. Existing tasks and processes keep
// their ids, log names and writer ids. The caller creates the file and fills in `quarantine->file`. A job that already
// has a quarantine is returned unchanged.
SubmittedJob with_quarantine(SubmittedJob job);
}  // namespace rs
