// Plans how a job continues another. If it has weights or views, each state whose definition has changed is rebuilt
// (docs/internals/design/updates.md#jobs-with-weights-or-views). Other jobs follow the rules of job_change.h. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/update_history.h"
#include "connectors/remaining_input.h"
#include "lifecycle/input_identity.h"
#include "lifecycle/job_change.h"
#include "plan/plan.h"

namespace rs {

bool rebuilds_states(const ComparedJob& job);  // True if it has weights or views.
bool may_change_inputs(const ComparedJob& before, const JobSpec& next);

// The two functions below take the result of match_inputs(). This one returns `old` with one source for each of `next`.
JobSpec with_inputs_of(const JobSpec& next, const std::vector<std::optional<uint32_t>>& inputs, JobSpec old);
void keep_dates(const Graph& stored, const std::vector<std::optional<uint32_t>>& inputs, JobSpec* job);

std::vector<std::string> input_configs(const Graph& graph);  // With those of its dropped inputs.
// The ExternalEnd::job for an added input, so that it shares the replication slot of the others.
std::optional<Uuid> external_id_of_inputs(const Graph& graph);

// With which a job that has the same stages as this one must be planned, so that no gate loses its lines.
Gates gates_to_keep(const Graph& graph);

// Returns the groups of the joins that keep their states, but store an input only in the new plan (R11). `origins` is
// JobChange::groups.
std::vector<uint32_t> joins_to_fill(const Graph& before, const Graph& after,
                                    const std::vector<std::optional<uint32_t>>& origins);

std::string reading_line(uint64_t rows);  // The last line of the plan of an update that fills something.

struct ChangeOptions {
  History history = History::kAsk;
  uint32_t layout = 0;                  // It differs between the updates of a job, and makes the ids of new views.
  std::set<size_t> unnamed_sinks = {};  // See unnamed_sinks.h.
  bool accepts_loss = false;            // They may lose their history.
  // Examines an input of the new job, which has this slot in the old one. It must give the same answer each time. The
  // caller applies the answers to JobChange::replayed, and plans again. Null: all inputs can be read again.
  std::function<StatusOr<RemainingInput>(size_t input, uint32_t slot)> examine = nullptr;
  std::set<size_t> unreadable_inputs = {};  // Their files have changed so much that they must be read again.
  int64_t wall_ns = 0;                      // It tells whether a time to live can have removed rows yet.
  FormerNames former_names = {};
  bool is_edit = false;                // Statements have made the new script, and have named each table that it lacks.
  std::set<uint32_t> backfilled = {};  // Only the planner sets it, to the slots for which it tries a backfill.
};

// Gives *after the slots of its inputs, and the ids of its views and gated sinks. It must have been planned with
// Gates::kAll if its stages differ. Errors: kUpdateRefused.
StatusOr<JobChange> continue_job(const ComparedJob& before, const JobIdentity& identity, const ChangeOptions& options,
                                 Graph* after);

}  // namespace rs
