// Finds out from a plan which columns of a followed table the job uses. The answer follows the job's updates.
#pragma once
#include <cstddef>

#include "connectors/capture/source_library.h"
#include "engine/graph.h"

namespace rs::postgres {
ColumnUse column_use(const Graph& job, size_t input);  // In doubt, a column counts as used.
}  // namespace rs::postgres
