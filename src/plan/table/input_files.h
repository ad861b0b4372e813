// Finds the files that a source reads.
#pragma once
#include <vector>

#include "plan/job.h"

namespace rs {
// Lists the local files of a source. One with parquet: leaves out what other writers keep beside their data.
StatusOr<std::vector<InputPath>> list_inputs(const SourceSpec& source, io::Directory& files);
}  // namespace rs
