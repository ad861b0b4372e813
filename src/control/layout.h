// Layouts of a job: the same stages with other numbers of tasks (docs/design/0026-layouts.md). Pure.
#pragma once
#include <cstdint>
#include <string_view>
#include <vector>

#include "control/submitted_job.h"
#include "engine/former_state.h"

namespace rs {
// Of the groups of tasks that do the same (begins_group), in their order.
std::vector<uint32_t> group_sizes(const Graph& graph);

// The job with `tasks` tasks in one of its stages, as `rainstorm tasks` numbers them: the sources are stage 0. Sources
// keep their ids, and so their logs. `output` is that of the job's record. If it is a folder, each added sink gets a
// part file of its own, whose id the caller has to fill in. kBadParallel: the stage can't change.
StatusOr<SubmittedJob> with_tasks(const SubmittedJob& job, uint32_t stage, uint32_t tasks, std::string_view output);

// A change can't be taken back, so a layout is refused (kBadParallel) if it has more processes or channels than `nodes`
// nodes can be expected to start. What is no larger than the layout `before` always passes.
Status check_layout_size(const SubmittedJob& next, const SubmittedJob& before, size_t nodes);

// Where a task of this layout begins that has no log yet. The ids of former logs are those that the tasks had, behind
// all ids of the present ones.
FormerStage former_stage(const SubmittedJob& job, TaskId task, Epoch begins_behind);
}  // namespace rs
