// Samples a file of a cluster as the text that it stands for.
#pragma once
#include "plan/sample/cluster_table.h"

namespace rs {
// As sample_file(). It reads only the parts of the file that it needs.
StatusOr<TableSample> sample_stored_file(const storage::FileChange& file, bool decodes_rows, const StorageCall& call);
}  // namespace rs
