#include "lifecycle/continued_clocks.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/variants.h"
#include "engine/source/input_slots.h"
#include "engine/time/copied_clocks.h"
#include "engine/time/time_paths.h"
#include "operators/verb.h"

namespace rs {
namespace {
// Returns the outputs with clocks that feed each group, by the group's first task.
std::map<TaskId, std::vector<GroupOutput>> clocked_outputs(const Graph& graph) {
  std::map<TaskId, std::vector<GroupOutput>> found;
  for (const TaskId first : group_starts(graph)) {
    const std::vector<OutputSpec>& outputs = graph.tasks[first.value].outputs;
    for (size_t index = 0; index < outputs.size(); ++index)
      if (outputs[index].clock) found[graph.channels[outputs[index].channels.at(0).value].to].push_back({first, index});
  }
  return found;
}

// Returns the groups that send this one a watermark: those with a clock for it, and those that follow time themselves.
std::set<uint32_t> time_senders(const Graph& graph, uint32_t group) {
  const std::vector<TaskId> starts = group_starts(graph);
  std::set<uint32_t> senders;
  for (uint32_t sender = 0; sender < group; ++sender) {
    const TaskSpec& task = graph.tasks[starts[sender].value];
    const bool is_timed = task.fold && (task.right_from > 0 || facts_of(task.fold).timing != nullptr);
    for (const OutputSpec& output : task.outputs)
      if (graph.channels[output.channels.at(0).value].to == starts[group] && (output.clock || is_timed))
        senders.insert(sender);
  }
  return senders;
}

// An old set may still have the clocks of the input that had the slot before.
bool reads_reused_slot(const Graph& before, const Graph& after, GroupOutput output) {
  if (output.first != after.sources.at(0)) return false;
  const uint32_t slot = slot_of_input(after, after.tasks[output.first.value].outputs[output.index].input);
  return generation_of_slot(after, slot) != generation_of_slot(before, slot);
}

void assign_set(GroupOutput output, uint64_t set, Graph* graph) {
  for (uint32_t id = output.first.value; id == output.first.value || !begins_group(graph->tasks.at(id)); ++id)
    graph->tasks[id].outputs[output.index].clock_set = set;
}
}  // namespace

void match_clock_tasks(const Graph& before, const Graph& after, std::vector<std::optional<uint32_t>>* origins) {
  // Returns the clock tasks by the group that they feed, and by whether that is the right input of a join.
  const auto clock_tasks = [](const Graph& graph) {
    std::map<std::pair<uint32_t, bool>, uint32_t> found;
    const std::vector<TaskId> starts = group_starts(graph);
    for (uint32_t group = 0; group < starts.size(); ++group) {
      const TaskSpec& task = graph.tasks[starts[group].value];
      for (size_t in = 0; in < task.in.size() && !task.sink; ++in) {
        const TaskId from = graph.channels[task.in[in].value].from;
        if (is_clock_task(graph.tasks[from.value]))
          found[{group, in >= task.right_from}] =
              static_cast<uint32_t>(std::ranges::find(starts, from) - starts.begin());
      }
    }
    return found;
  };
  const auto old_tasks = clock_tasks(before);
  for (const auto& [fed, group] : clock_tasks(after)) {
    const auto old = old_tasks.find({origins->at(fed.first).value_or(UINT32_MAX), fed.second});
    if (old != old_tasks.end()) origins->at(group) = old->second;
  }
}

bool keeps_time_senders(const Graph& before, const Graph& after, const std::vector<std::optional<uint32_t>>& origins,
                        uint32_t group) {
  const std::optional<uint32_t> origin = origins.at(group);
  if (!origin) return true;
  std::set<uint32_t> continued;
  for (const uint32_t sender : time_senders(after, group)) continued.insert(origins.at(sender).value_or(UINT32_MAX));
  return continued == time_senders(before, *origin);
}

void continue_clocks(const Graph& before, const std::vector<std::optional<uint32_t>>& origins, uint32_t layout,
                     Graph* after) {
  const auto new_set = [layout](uint64_t planned) { return hash64(absl::StrCat(layout, "/", planned)); };
  const std::vector<TaskId> old_starts = group_starts(before), starts = group_starts(*after);
  RS_CHECK(origins.size() == starts.size(), "each group has an origin, or is new");
  auto old_outputs = clocked_outputs(before), outputs = clocked_outputs(*after);
  std::set<std::tuple<TaskId, uint32_t, uint64_t>> taken;  // The clocks in use, by sender, input and set.
  for (size_t group = 0; group < starts.size(); ++group) {
    const std::optional<uint32_t> origin = origins.at(group);
    const std::vector<GroupOutput> old = origin ? old_outputs[old_starts[*origin]] : std::vector<GroupOutput>();
    for (size_t i = 0; const GroupOutput output : outputs[starts[group]]) {
      const OutputSpec& planned = after->tasks[output.first.value].outputs[output.index];
      const bool is_kept = i < old.size() && !reads_reused_slot(before, *after, output);
      uint64_t set =
          is_kept ? before.tasks[old[i].first.value].outputs[old[i].index].clock_set : new_set(planned.clock_set);
      // With one clock for two stages, the first would move it past the rows that the second has yet to see.
      if (is_kept && !taken.emplace(output.first, planned.input, set).second && !broken(Variant::kBranchesShareClocks))
        set = copied_clock_set(set, new_set(group));
      assign_set(output, set, after);
      ++i;
    }
  }
  // The rows of a stage without a clock must not meet the clock of another stage, which could find them late.
  for (TaskSpec& task : after->tasks) {
    for (OutputSpec& output : task.outputs) {
      const auto shares = [&output](const OutputSpec& other) {
        return other.clock && other.input == output.input && other.clock_set == output.clock_set;
      };
      if (!output.clock && output.combine && std::ranges::any_of(task.outputs, shares))
        output.clock_set = new_set(~output.clock_set);
    }
  }
}
}  // namespace rs
