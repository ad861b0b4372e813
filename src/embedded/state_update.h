// Plans the change of a state's job: other numbers of tasks, or with `run --update` other stages
// (docs/internals/design/updates.md#updates). Nothing here writes to the state.
#pragma once
#include <functional>
#include <optional>
#include <string>

#include "lifecycle/rebuild.h"
#include "lifecycle/repair_plan.h"
#include "plan/plan.h"
#include "plan/stored/identity.h"

namespace rs {
struct RunWatch;
struct StateJob;
class RunInputs;

// The job that the state last ran. The line of a state of an earlier release is parsed again.
StatusOr<JobSpec> definition_in(const StateJob& record);

// A stage that the state ran as a program stays one, although this version has a verb of that name.
void keep_recorded_programs(const JobIdentity& recorded, JobSpec* job);

// Rebuilds the job that a state was last run with from its identity and its typed line. `next` supplies the source and
// the sink. Fails with kUpdateRefused if they differ from the recorded ones.
StatusOr<JobSpec> recorded_job(const JobIdentity& recorded, const StateJob& record, const JobSpec& next,
                               const std::string& working_directory);

// Gives the stages their recorded numbers of tasks. The plan of a state also depends on which of those `line` names.
void keep_recorded_tasks(const JobIdentity& recorded, const StateJob& record, JobSpec* job);

struct StateUpdate {
  JobSpec job;  // Each stage has its number of tasks.
  JobIdentity identity;
  JobPlan plan;
  JobChange change;
  std::optional<Graph> fallback;  // See with_replaced_program() and without_removed_programs().
  RepairPlan repair = {};
};
using PlanJob = std::function<StatusOr<JobPlan>(const JobSpec&)>;

struct UpdateSetting {
  uint32_t cores = 1;
  std::string working_directory;
  ChangeOptions change;
  std::vector<std::string> respelled = {};  // See respell_inputs().
};
// A stage of `next` that names no number of tasks keeps that of the stage it continues; a new one gets `cores`.
StatusOr<StateUpdate> plan_state_update(const ComparedJob& before, const JobSpec& next, const UpdateSetting& setting,
                                        const PlanJob& plan);
// The same, but the inputs that it replays are examined, and *next reads what remains of them.
StatusOr<StateUpdate> plan_with_inputs(const ComparedJob& before, const PlanJob& plan, int64_t wall_ns,
                                       UpdateSetting* setting, RunInputs* inputs, JobSpec* next);
// Earlier releases ignored --emit changes for windows, and their states continue in that way.
bool accepts_early_windows(const StateJob& record);
Status check_update_of_revision(const StateUpdate& update);
Status has_finished();  // The refusal of an update that comes after the end of the input.
void announce_update(const JobChange& change, const RunWatch& watch);
// Fills in StateUpdate::repair. See RepairRequest for the other arguments.
void plan_state_repair(const Graph& before, const JobSpec& old_job, bool has_quarantined, const PlanJob& plan,
                       StateUpdate* update);
// Returns the plan that the state must record before it runs `repaired`, or nothing if no replay depends on it.
std::optional<std::string> plan_to_record(Graph repaired, const StateJob& record);
}  // namespace rs
