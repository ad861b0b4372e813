// Chooses the names by whose places changing tables keep their rows (operators/weighted/table_rows.h).
#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "engine/graph.h"

namespace rs {
// A table gets the members that the job reads from it, if its readers can take them from binary rows. Such a job
// also gets short epochs, because each operator after a table holds all its input of an epoch in memory.
void choose_table_layouts(Graph* graph);

// Gives the table of each input the layout that its state has. `inputs` has the old input of each new one.
void keep_table_layouts(const Graph& before, const std::vector<std::optional<uint32_t>>& inputs, Graph* after);
}  // namespace rs
