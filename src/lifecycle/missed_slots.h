// Keeps TaskSpec::missed_slots: the inputs without whose earlier rows a group has begun. Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "plan/group_graph.h"

namespace rs {
// Slots that the job no longer reads are left out.
void add_missed_slots(std::set<uint32_t> slots, const std::vector<TaskId>& tasks, Graph* graph);
// `groups` are those of *after, and `origins` is JobChange::groups.
void continue_missed_slots(const GroupGraph& before, const GroupGraph& groups,
                           const std::vector<std::optional<uint32_t>>& origins, Graph* after);
// Those of the sources are left out, because no replay can bring their rows back.
std::set<uint32_t> all_missed_slots(const Graph& graph);
}  // namespace rs
