// Ends the graph of one segment: adds its quarantine and its sinks, and chooses the sizes of its epochs.
#pragma once
#include <vector>

#include "plan/logical_plan.h"
#include "plan/lowering/task_graph.h"
#include "plan/plan.h"

namespace rs {
// Which kinds of stages a segment has.
struct SegmentTraits {
  bool aggregates = false;   // A stage whose result comes at the end, or consists of changes.
  bool passes_rows = false;  // A stateful verb that emits final rows in each epoch.
  bool batch_programs = false, operators = false;
  bool has_clock = false;  // Rows can be late.
};

struct PlannedSegment {
  const JobSpec& job;
  const PlanOptions& options;
  const SinkLayout& layout;
  SegmentTraits traits;
  PipelineEnd end;
  Graph graph;
};

// Each of these appends the graph to plan->segments.
void finish_before_program(PlannedSegment segment, JobPlan* plan);
void finish_with_sink(PlannedSegment segment, JobPlan* plan);
// Returns ClusterPlan::processes.
std::vector<std::vector<TaskId>> finish_on_cluster(PlannedSegment segment, const ClusterOptions& cluster,
                                                   JobPlan* plan);
}  // namespace rs
