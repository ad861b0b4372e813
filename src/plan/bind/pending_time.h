// Makes sure that each `window` and `expire` reaches a stage that takes it.
#pragma once
#include <cstddef>
#include <string>
#include <vector>

#include "base/status.h"
#include "operators/planning/row_builder.h"
#include "plan/job.h"
#include "plan/logical_plan.h"

namespace rs {
bool sets_time(const StageSpec& stage);  // It is `window` or `expire`.

// True for a window, or a join or `dedup` with `within`, that names no time and so follows the arrival of rows.
bool follows_arrival(const StageSpec& stage);

// Adds a warning for each such stage of a job that reads only stored data, where arrival says nothing about a row.
void note_arrival_times(const JobSpec& job, std::vector<std::string>* notes);

// True if the job has a stage or a sink that the releases before event time lack, or would take for something else.
bool needs_time_release(const JobSpec& job);

// True if the first stateful stage from this one on follows time or joins, on any path. The words alone decide.
bool leads_to_timed_stage(const LogicalPlan& plan, const LogicalNode& node);

// Fails with kIgnoredStage if `rows` has a window or an expiry that `stage` will not take, or has not taken. A null
// stage stands for the sink. `setter` is the last stage for which sets_time() is true.
Status check_time_is_taken(const JobSpec& job, const RowBuilder& rows, const StageSpec* setter, const StageSpec* stage);
}  // namespace rs
