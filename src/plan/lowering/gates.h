// Decides which sinks get a gate (operators/ends/gate/gate.h), and where the errors of changing rows go (design.md R9).
#pragma once

#include <vector>

#include "engine/graph.h"
#include "plan/lowering/finish_segment.h"

namespace rs {

// False if no epoch can both delete and insert one line after this task and these of its operators (R8). That is known
// for the whole results of an aggregate or a ranking, because they emit only the rows that have changed.
bool can_repeat_rows(const TaskSpec& task, const std::vector<OperatorSpecPtr>& operators);

// `sinks` is one sink, or those that share a transaction. If they need a gate, their rows go to it from now on, and the
// result is its end. The gate puts the prefixes of the transaction before their lines.
std::optional<PipelineEnd> add_gate(const std::vector<PlannedSink*>& sinks, const PlanOptions& options, Graph* graph);

// Sets OutputSpec::error_owner wherever all later tasks can take an error back. The graph must have its sinks.
void route_row_errors(Graph* graph);

}  // namespace rs
