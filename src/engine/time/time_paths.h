// What follows for event time from the paths of a graph (T5, T7).
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "engine/graph.h"
#include "engine/time/input_status.h"

namespace rs {
ResultTiming timing_of(const TaskSpec& task);

// An output of all tasks of a group.
struct GroupOutput {
  TaskId first;
  size_t index = 0;
  auto operator<=>(const GroupOutput&) const = default;
  const OutputSpec& in(const Graph& graph) const { return graph.tasks[first.value].outputs[index]; }
};
std::vector<GroupOutput> outputs_into(const Graph& graph, const TaskSpec& task);

bool receives_partitions(const Graph& graph, const TaskSpec& task);
// True if the task gets only some of the rows that a partition has in an epoch, and other tasks get the rest.
bool shares_partitions(const Graph& graph, const TaskSpec& task);
inline std::string share_suffix(uint32_t task_number) { return "#" + std::to_string(task_number); }

// The paths on which partitions are carried to a task.
struct PartitionPaths {
  // For each input of the job at which a path begins: what the tasks on the way may append to the name of a partition.
  std::map<uint32_t, std::set<std::string>> suffixes = {};
  bool has_results = false;   // A path begins at a stage in event time.
  bool repeats_rows = false;  // Several paths carry the same partition.
  bool keeps_order = true;    // The rows of each partition arrive in their order, also within an epoch.
};
PartitionPaths partition_paths(const Graph& graph, const TaskSpec& task);

// Returns the watermark of this set of clocks during a pause in which time has passed up to `passed`. It is the lowest
// at which all later stages emit what is due by then of the rows up to `time`.
PauseStep pause_step(const Graph& graph, const TaskSpec& task, uint64_t clock_set, int64_t time, int64_t passed);
}  // namespace rs
