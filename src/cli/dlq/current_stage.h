// Finds the stage that a quarantined line belongs to after its job has been updated. Pure.
#pragma once
#include <cstdint>
#include <span>

#include "plan/job.h"

namespace rs {
// `versions` are the job's texts, oldest first. A row does not say under which of them it was quarantined, so all in
// which `stage` (from 1) is a program must agree on the answer. Returns the stage of the last version, or 0 if that
// cannot be determined.
uint32_t current_stage(std::span<const JobSpec> versions, uint32_t stage);
}  // namespace rs
