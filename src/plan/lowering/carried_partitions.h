// Plans how partitions and watermarks pass through the tasks of a job, and warns where rows could be late although each
// partition is in order (docs/internals/design.md, T5 and T7). All of it needs Rules::has_partition_clocks.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "engine/graph.h"
#include "plan/job.h"
#include "plan/logical_plan.h"

namespace rs {
// TimeSpread::older_micros() of the results of each stage in event time, by the first task of its group.
using OlderTimes = std::map<TaskId, int64_t>;

// True if the rows of this node keep their partitions up to a stage that has a clock, or up to a stream.
bool partitions_reach_clock(const LogicalPlan& plan, const LogicalNode& node);
bool partitions_reach_stream(const LogicalPlan& plan, const LogicalNode& node);
// True if one task has to read each partition in order to tell them apart, or to know which of them are idle.
bool lists_partitions(const SourceBinding& source);

// The warning for a program that gets several partitions in one process.
std::string mixed_partitions_note(const StageSpec& program, bool is_before_clock, bool can_run_in_batches);

// Marks the outputs of a complete graph that carry partitions or await open windows. Returns the warnings.
std::vector<std::string> carry_partitions(Graph* graph, const OlderTimes& older);
}  // namespace rs
