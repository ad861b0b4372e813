// Ends the graph of one segment: adds its quarantine and its sinks, and chooses the sizes of its epochs.
#pragma once
#include <vector>

#include "plan/logical_plan.h"
#include "plan/lowering/task_graph.h"
#include "plan/plan.h"

namespace rs {
// Which kinds of stages a segment has.
struct SegmentTraits {
  bool aggregates = false;  // A stage whose result comes at the end, or consists of changes.

  bool batch_programs = false, operators = false;
  bool has_clock = false;  // Rows can be late.
};

// The rows that go to a sink, or to the program after the segment.
struct PlannedSink {
  const LogicalNode* node = nullptr;  // Null for a program.
  std::vector<PipelineEnd> ends;      // There are several after a union.
  bool is_aggregated = false;         // They all come from SegmentTraits::aggregates.
  bool is_repeatable = false;         // A replay of the source gives the same bytes in the same order.
  uint32_t transaction = 0;           // See TableShape.
};

struct PlannedSegment {
  const JobSpec& job;
  const PlanOptions& options;
  SegmentTraits traits;
  std::vector<PlannedSink> sinks;  // In the order of JobSpec::sinks().
  Graph graph;
  const LogicalPlan& logical;
};

// Appends the graph to plan->segments. On a cluster, it also sets plan->processes.
void finish_segment(PlannedSegment segment, JobPlan* plan);
}  // namespace rs
