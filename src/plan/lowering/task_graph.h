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
  uint32_t input = 0;  // While they are the sources: whose chain it is.
};

// The tasks are named NAME.0, NAME.1 and so on.
PipelineEnd add_group(TaskKind kind, uint32_t count, const std::string& name, Graph* graph);
// Gives each task of `from` an output like `shape`, with a channel to each task of `to`.
void link_groups(const PipelineEnd& from, const PipelineEnd& to, const OutputSpec& shape, Graph* graph);
void append_operator(const PipelineEnd& end, const OperatorSpecPtr& spec, Graph* graph);

// Adds a sink to which all tasks so far send what they refuse.
void add_quarantine_sink(SinkSpecPhysical sink, Graph* graph);
// Adds one of `sinks` for each task of `last` if `paired`, or else the first one for all. Returns the processes of
// the job: a paired sink shares that of its task, and every other task has its own.
std::vector<std::vector<TaskId>> add_cluster_sinks(const PipelineEnd& last, bool paired,
                                                   const std::function<SinkSpecPhysical(size_t)>& sinks, Graph* graph);
}  // namespace rs
