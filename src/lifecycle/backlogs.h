// What an update does with the backlogs of sinks (design.md I5). Pure.
#pragma once
#include "lifecycle/job_change.h"
#include "plan/group_graph.h"

namespace rs {
// As a member of JobChange::filled, it stands for the check of the ending backlogs. No log is written for it.
constexpr uint32_t kBacklogCheck = 0;

// Returns the groups of the sinks that share a transaction with this one. The last of them gets the lines of all.
std::vector<uint32_t> sinks_of_transaction(const GroupGraph& graph, uint32_t sink);

// A backlog whose lines the next plan could not deliver, because they are written for other tables or columns.
struct EndingBacklog {
  uint32_t group = 0;       // In the old plan.
  bool is_removed = false;  // The update removes all its tables.
};
// `origins` is JobChange::groups.
std::vector<EndingBacklog> ending_backlogs(const Graph& before, const Graph& after,
                                           const std::vector<std::optional<uint32_t>>& origins);

// A sink that has a backlog keeps it, even if the job loses its last view. Only a fill can tell whether an ending
// backlog is empty, so the change gets one. Errors: kUpdateRefused.
Status continue_backlogs(const Graph& before, bool accepts_loss, JobChange* change, Graph* after);

std::string unreceived_rows_text(const TaskSpec& sink, const std::string& rows);
Status unreceived_rows_error(const TaskSpec& sink, uint64_t rows, bool is_removed);
}  // namespace rs
