// Adds groups of tasks, and the channels between them, to the graph of one segment.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "engine/graph.h"

namespace rs {
// The tasks that hold the present end of a pipeline.
struct PipelineEnd {
  std::vector<TaskId> tasks;
  uint32_t input = 0, fork = 0;  // Which of their chains it is (OutputSpec).
};

// The tasks are named NAME.0, NAME.1 and so on.
PipelineEnd add_group(TaskKind kind, uint32_t count, const std::string& name, Graph* graph);
// Gives each task of `from` an output like `shape`, with a channel to each task of `to`.
void link_groups(const PipelineEnd& from, const PipelineEnd& to, const OutputSpec& shape, Graph* graph);
void append_operator(const PipelineEnd& end, const OperatorSpecPtr& spec, Graph* graph);

PipelineEnd add_fork(const PipelineEnd& end, Graph* graph);  // Returns the end of a new, empty chain after that one.

// Adds a sink to which all tasks so far send what they refuse.
void add_quarantine_sink(SinkSpecPhysical sink, Graph* graph);
// Adds a sink for each task of the only one of `last` if `paired`, or else one sink for all. A paired sink joins the
// process of its task in *processes, and any other gets its own.
void add_sinks(const std::vector<PipelineEnd>& last, bool paired, const std::function<SinkSpecPhysical(size_t)>& sinks,
               Graph* graph, std::vector<std::vector<TaskId>>* processes);
}  // namespace rs
