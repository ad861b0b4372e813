// The layouts of a job. A rescale changes the numbers of tasks (docs/internals/design/updates.md#layouts), and an
// update may also add and remove groups of tasks (docs/internals/design/updates.md#updates). Pure.
#pragma once
#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

#include "control/scaling.h"
#include "control/submitted_job.h"
#include "engine/log/former_state.h"
#include "plan/job.h"
#include "plan/lowering/planned_stage.h"

namespace rs {
// Of the groups of tasks that do the same (begins_group), in their order.
std::vector<uint32_t> group_sizes(const Graph& graph);

// Makes `before` the layout before that of *job: it sets SubmittedJob::former and former_circuits.
void set_former_layout(const Graph& before, SubmittedJob* job);

// Fails with kBadParallel if the size of this task's stage cannot change.
Status check_rescalable(const Graph& graph, const TaskSpec& task);

// The job with `tasks` tasks in one of its stages, as `rainstorm tasks` numbers them: the sources are stage 0. Sources
// keep their ids, and so their logs. `output` is that of the job's record. If it is a folder, each added sink gets a
// part file of its own, whose id the caller has to fill in. kBadParallel: the stage can't change.
StatusOr<SubmittedJob> with_tasks(const SubmittedJob& job, uint32_t stage, uint32_t tasks, std::string_view output);

// A change can't be taken back, so a layout is refused (kBadParallel) if it has more processes or channels than `nodes`
// nodes can be expected to start. What is no larger than the layout `before` always passes.
Status check_layout_size(const SubmittedJob& next, const SubmittedJob& before, size_t nodes);

constexpr uint32_t kMostClassicTasks = 64;  // Of a stage whose size the classic command leaves to the job.
// The size of a stage that names none.
inline uint32_t default_stage_tasks(size_t nodes) { return static_cast<uint32_t>(std::clamp<size_t>(nodes, 1, 4)); }

// The stages of `job` that the leader may rescale. `stages` and `planned` are those that it was planned from and into.
// Fails with kBadParallel if a stage with a range cannot change, or if the largest layout would not fit. Nobody typed
// the ranges of the classic command, so those are left out or halved instead.
StatusOr<std::vector<Scaling::Range>> plan_ranges(const SubmittedJob& job, const std::vector<StageSpec>& stages,
                                                  const std::vector<PlannedStage>& planned, std::string_view output,
                                                  size_t nodes);

// The index in SubmittedJob::former of the group that `group` continues, or kNewGroup.
uint32_t origin_of(const SubmittedJob& job, uint32_t group);
// Keeps SubmittedJob::origins valid. Call it before a group of tasks is inserted into the graph at index `group`.
void insert_new_group(SubmittedJob* job, uint32_t group);

// Where a task of this layout starts if it has no log yet. The id of a former log is the id that its task had, plus the
// number of tasks in this layout.
FormerStage former_stage(const SubmittedJob& job, TaskId task, Epoch begins_behind);

// V11: the former logs of which that of the circuit consists if the record has an heir. The second is that of the fill.
std::array<TaskId, 2> continued_logs(const SubmittedJob& job);
// What the process that does the fill for `next` calls the log of its first filled group. `before` is its own graph.
TaskId first_fill_log(const SubmittedJob& next, const Graph& before);

struct FormerTask {
  TaskId id;                       // As in former_stage().
  uint32_t group = 0, number = 0;  // In that layout: its group, and its place there from 0.
  const TaskSpec* sink = nullptr;  // If it was a sink: a sink of this layout with the same role.
};
// The tasks of the previous layout that may have left a log, except for the remaining sources, which keep theirs.
std::vector<FormerTask> former_tasks(const SubmittedJob& job);
}  // namespace rs
