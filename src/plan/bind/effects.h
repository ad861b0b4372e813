// Finds the stages that would have no effect.
#pragma once
#include <string>
#include <vector>

#include "base/status.h"
#include "plan/job.h"

namespace rs {
// Fails with kIgnoredStage if the job would answer another question than it asks, and adds a warning to *notes if a
// stage is merely useless. A job without rows, or without Rules::refuses_ignored_by, gets only warnings. `has_state`
// makes programs parallel.
Status check_effects(const JobSpec& job, bool has_state, std::vector<std::string>* notes);
}  // namespace rs
