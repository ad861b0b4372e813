// Checks a graph that was read from storage.
#pragma once
#include "engine/graph.h"

namespace rs {
// True if every id in the graph names something, and if tasks and channels agree on who sends to whom. The engine
// relies on this.
bool is_sound(const Graph& graph);
}  // namespace rs
