// The table of the source `sample:`, whose columns are known without reading it.
#pragma once
#include "plan/job.h"

namespace rs {
StatusOr<SourceTable> recognize_generated(const JobSpec& job);  // REQUIRES: its first source is `sample:`.
}  // namespace rs
