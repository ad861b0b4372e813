// Recovers the job of a state from its record, and has what only `run` adds to an update or a rescale
// (lifecycle/update.h). Nothing here writes to the state.
#pragma once
#include <optional>
#include <string>

#include "lifecycle/update.h"
#include "plan/stored/identity.h"

namespace rs {
struct RunWatch;
struct StateJob;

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

// Earlier releases ignored --emit changes for windows, and their states continue in that way.
bool accepts_early_windows(const StateJob& record);
Status check_update_of_revision(const PlannedUpdate& update);
// True if a state that has stopped between two epochs can change its layout without running its old plan once more.
bool can_skip_drain(const Graph& before, const JobChange& change);
Status has_finished();  // The refusal of an update that comes after the end of the input.
void announce_update(const JobChange& change, const RunWatch& watch);
void add_warning(const std::string& text, const RunWatch& watch, JobChange* change);  // After the announcement.
// Returns the plan that the state must record before it runs `repaired`, or nothing if no replay depends on it.
std::optional<std::string> plan_to_record(Graph repaired, const StateJob& record);
}  // namespace rs
