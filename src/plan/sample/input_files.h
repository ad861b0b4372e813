// Finds the files that a source reads.
#pragma once
#include <vector>

#include "plan/job.h"

namespace rs {
// Lists the local files of a source. One of containers leaves out more names than connectors/leftovers.h.
StatusOr<std::vector<InputPath>> list_inputs(const SourceSpec& source, io::Directory& files);
// The same without the files whose directories the job's first filters reject. Those are not opened.
StatusOr<std::vector<InputPath>> list_needed_inputs(const JobSpec& job, size_t input, io::Directory& files);
}  // namespace rs
