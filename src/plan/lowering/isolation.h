// Decides where the failures of a job with views stay apart from each other (design.md I1 to I4).
#pragma once

#include "engine/graph.h"

namespace rs {

// Does nothing unless the job serves views. It must be live, and route_row_errors() must have been applied.
void isolate_failures(bool is_on_cluster, Graph* graph);

bool has_quarantining_table(const Graph& graph);       // See SourceBinding::quarantines.
Status check_quarantining_tables(const Graph& graph);  // Errors: kBadSource.

void add_backlog(TaskId sink, Graph* graph);  // See SinkSpecPhysical::keeps_backlog.
}  // namespace rs
