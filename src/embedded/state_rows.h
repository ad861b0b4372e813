// Counts the rows that a state keeps, while its job may be running.
#pragma once

#include <cstdint>
#include <vector>

#include "embedded/run.h"
#include "engine/graph.h"
#include "io/file.h"

namespace rs {

// `groups` are those of `graph`, which is the plan of this layout. A log that cannot be read counts as empty.
uint64_t count_kept_rows(const RunOptions& options, const Graph& graph, uint32_t layout,
                         const std::vector<uint32_t>& groups, io::Directory* directory);

}  // namespace rs
