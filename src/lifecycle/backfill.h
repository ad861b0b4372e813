// Plans which outputs of the source get the history of their input, while the others keep their states (design.md V8).
// Pure. `origins` is JobChange::groups, and the new plan must have the slots of its inputs and the ids of its views.
#pragma once
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/graph.h"

namespace rs {
std::set<uint32_t> slots_with_history(const Graph& before, const Graph& after);
// Returns the slots of the views of appended rows that began without the earlier ones. The plan cannot tell whether a
// new query reads such a view, and so must not have those rows either.
std::set<uint32_t> slots_of_late_views(const Graph& graph);

// Gives a new backfill to the outputs that lead only to new results, and returns their slots. It returns none if an
// output of these slots leads to a new result and to one that has had its rows.
std::set<uint32_t> add_backfills(const Graph& before, const std::vector<std::optional<uint32_t>>& origins,
                                 const std::set<uint32_t>& slots, Graph* after);
void set_backfill_config(uint32_t slot, const std::string& config, Graph* graph);  // See Backfill.

// The backfills of earlier updates may not have ended, so each output keeps its own.
void continue_backfills(const Graph& before, const std::vector<std::optional<uint32_t>>& origins, Graph* after);
void mark_unordered_backfills(Graph* graph);  // Sets OutputSpec::takes_any_order.

bool begins_backfill(const Graph& before, const Graph& after);
bool reads_history(const Graph& before, const Graph& after);  // It begins one, or reads a log from its beginning.
std::vector<std::string> views_that_read_history(const Graph& before, const Graph& after);
}  // namespace rs
