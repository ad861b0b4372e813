// What a job's words mean depends on the programs and scripts of the machine on which it is typed.
#pragma once
#include "cli/console.h"
#include "io/file.h"
#include "plan/job.h"

namespace rs {
// Lets a program in PATH keep a name that a verb has taken over, and recognizes operators. Call it once for each job.
void resolve_local_programs(JobSpec* job, const Console& console, io::Directory* files);
}  // namespace rs
