// Finds the rows within the change messages of a source, so that recognition sees their names and not the envelope's.
#pragma once
#include "plan/sample/recognize.h"

namespace rs {
// Returns the sample with only the rows of its messages. Any other sample is returned as it is.
TableSample with_rows_of_changes(const SourceSpec& source, TableSample sample);
}  // namespace rs
