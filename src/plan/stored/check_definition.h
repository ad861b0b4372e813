// Checks a definition that came with a request for what the parser guarantees of a text.
#pragma once
#include "base/status.h"
#include "plan/job.h"

namespace rs {
// REQUIRES: decode_definition() has returned the job. The errors are kBadValue, and those of a job's text.
Status check_definition(const JobSpec& job);
}  // namespace rs
