// What a job requires of the nodes of a cluster, and how it is planned while some of them run an earlier release.
#pragma once
#include <cstdint>

#include "control/submitted_job.h"
#include "plan/job.h"

namespace rs {
// The lowest level at which a node can read and run this plan (control/release_level.h).
uint32_t required_level(const SubmittedJob& job);

// The revision with which nodes of this level would plan the job. If they lack one of its features, it is a later one
// that has the feature, so that the job can be planned and is then refused for its required_level(). The flag
// `former_tables` is left unset, because it depends on the job's tables.
JobRevision revision_for_level(const JobSpec& job, uint32_t level);
}  // namespace rs
