// What a run has to know about the programs of its plan.
#pragma once
#include <vector>

#include "embedded/embedded.h"
#include "embedded/run_site.h"
#include "plan/plan.h"

namespace rs {
std::vector<ProgramSpec> all_programs(const JobPlan& plan);  // One for each stage that runs a program.
Status check_programs_exist(const JobPlan& plan);

// Decides whether a signal ends the input, and whether programs write line by line. A write for each line is slow, so
// programs keep their buffers unless somebody may be waiting for single lines.
void set_up_live_programs(const RunOptions& options, const RunSite& site, const JobPlan& plan, EmbeddedWorld* world);
}  // namespace rs
