// Describes the sources, views and sinks of a job that isolates failures, for the reports of its processes. Pure.
#pragma once
#include "control/process_report.h"
#include "engine/graph.h"

namespace rs {
JobParts parts_of_graph(const Graph& graph);  // REQUIRES: it serves views, and is in slot order (input_slots.h).
}  // namespace rs
