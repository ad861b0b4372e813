#include "lifecycle/live_fill.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/failpoint.h"
#include "engine/circuit/members.h"
#include "engine/task/repair.h"
#include "engine/time/stage_time.h"
#include "lifecycle/fingerprint.h"
#include "lifecycle/view_fill.h"
#include "operators/ends/gate/gate.h"
#include "operators/ends/views/views.h"
#include "operators/weighted/join_paths.h"
#include "operators/weighted/specs.h"
#include "views/writer.h"

namespace rs {
namespace {
constexpr uint64_t kLastRoundBytes = 256U << 10;  // The job waits for a round with at most so many changes.
// A fill that is slower than the job would never end, so the job waits for it after this much, or so many rounds.
constexpr uint64_t kMostChangeBytes = 256U << 20;
constexpr uint32_t kMostLargeRounds = 32;

bool has_only_circuit_of_views(const Graph& graph) {
  const std::optional<TaskId> views = views_task(graph);
  return views && graph.tasks[views->value].circuit == views && std::ranges::all_of(graph.tasks, [&](const auto& task) {
           if (!task.circuit) return true;
           const bool has_weights = weighted::takes_weights(task) || weighted::gate_of(task) != nullptr;
           return task.circuit == views && (has_weights || is_view_sink(task) || &task == &graph.tasks[views->value]);
         });
}

std::vector<uint64_t> prints_of(const Graph& graph) {
  const GroupGraph groups(graph);
  const Fingerprints prints(groups);
  std::vector<uint64_t> all;
  for (uint32_t group = 0; group < groups.size(); ++group) {
    const TaskSpec& task = groups.task(group);
    all.insert(all.end(), {prints.of_group(group), groups.tasks(group)[0].value, task.unstored_sides,
                           task.circuit.has_value(), static_cast<uint64_t>(task.error_handling)});
  }
  for (size_t view = 0; view < views_of(graph).size(); ++view)
    all.push_back(prints.of_edges(groups.edges_of_view(view)));
  return all;
}
}  // namespace

bool keeps_state_alike(const TaskSpec& before, const TaskSpec& after) {
  return before.circuit.has_value() == after.circuit.has_value() && before.unstored_sides == after.unstored_sides &&
         before.error_handling == after.error_handling &&
         weighted::order_of_rows(before) == weighted::order_of_rows(after);
}

std::optional<MemberIds> kept_members(const UpdatePlan& plan) {
  const bool awaits_input = view_swap(plan.before, plan.after) == ViewSwap::kAfterInput;
  if (!has_only_circuit_of_views(plan.before) || !has_only_circuit_of_views(plan.after) || has_repairs(plan.before) ||
      !views::can_redefine(views_of(plan.before), views_of(plan.after), awaits_input))
    return std::nullopt;
  const GroupGraph old(plan.before), next(plan.after);
  MemberIds members;
  for (uint32_t group = 0; group < next.size(); ++group) {
    const std::optional<uint32_t> origin = plan.origins.at(group);
    const bool is_filled = std::ranges::count(plan.filled, group) > 0, is_views = group == next.views();
    if (!origin || !next.task(group).fold || (!old.task(*origin).circuit && !next.task(group).circuit)) continue;
    if (!keeps_state_alike(old.task(*origin), next.task(group)) || (is_filled && !is_views) ||
        !members.emplace(old.tasks(*origin)[0], next.tasks(group)[0]).second)
      return std::nullopt;
  }
  return members.contains(views_task(plan.before).value()) ? std::optional(members) : std::nullopt;
}

KeptTask end_continued_snapshot(const Graph& graph, TaskId task, const KeptTask& former,
                                const std::optional<MemberIds>& members, Incarnation self, SectionWriter* writer) {
  const TaskSpec spec = members ? task_of_circuit(graph, task) : graph.tasks[task.value];
  KeptTask next = former;
  next.inbox = {.last = former.inbox.last};
  StageTime time(graph, spec);
  if (former.time && !members) time.restore(*former.time).IgnoreError();  // Only clocks can be malformed.
  next.time = time.for_snapshot();
  writer->continued(members);
  writer->snapshot({.epoch = next.inbox.last, .incarnation = self, .inbox = next.inbox, .time = next.time});
  writer->end();
  return next;
}

LiveFill::LiveFill(UpdatePlan plan, MemberIds members, Deps deps)
    : plan_(std::move(plan)),
      members_(std::move(members)),
      deps_(std::move(deps)),
      writer_(deps_.circuit_log),
      queue_(deps_.wake_fill, deps_.wake_circuit),
      scratch_(deps_.scratch) {
  writer_.snapshot_begin();
  next_circuit_.emplace(plan_.before, plan_.after, &writer_, &queue_, deps_.scratch);
  if (!plan_.filled.empty())
    fill_.emplace(FillSetup{plan_.before, plan_.after, plan_.origins, plan_.filled, deps_.logs, deps_.first_log,
                            deps_.writer, &scratch_, deps_.wake_fill, deps_.warn, &queue_, &*next_circuit_});
  feed_.emplace(plan_.before, plan_.after, members_, fill_ ? fill_->reads() : std::deque<MemberRead>(), &queue_);
}

bool LiveFill::has_plan(const UpdatePlan& other) const {
  return other.origins == plan_.origins && other.filled == plan_.filled && kept_members(other) == members_ &&
         views_of(other.after) == views_of(plan_.after) && prints_of(other.after) == prints_of(plan_.after);
}

void LiveFill::allow_indexes() {
  if (!std::exchange(allows_indexes_, true)) queue_.put_view_rows("");
}

bool LiveFill::has_caught_up() {
  const FillQueue::Progress progress = queue_.progress();
  if (progress.change_bytes > kMostChangeBytes) return true;
  if (fill_ && !fill_->awaits_changes()) return false;
  allow_indexes();
  if (!progress.has_indexes) return false;
  return progress.change_bytes <= kLastRoundBytes || ++large_rounds_ > kMostLargeRounds;
}

io::Wake LiveFill::step() {
  StatusOr<io::Wake::Kind> step = io::Wake::Kind::kIdle;
  if (fill_ && queue_.progress().status.ok()) step = fill_->step();
  if (fill_) rows_read_.set(fill_->rows_read());
  if (!step.ok()) queue_.fail(step.status());
  const bool has_failed = !queue_.progress().status.ok();
  if (is_ready_.get() == 0 && (has_failed || has_caught_up())) {
    failpoint("update.caught-up");
    is_ready_.set(1);
    deps_.wake_control();
  }
  return {has_failed ? io::Wake::Kind::kIdle : *step};
}

StatusOr<bool> LiveFill::is_ready() const {
  RS_RETURN_IF_ERROR(queue_.progress().status);
  return is_ready_.get() != 0;
}

StatusOr<io::Wake::Kind> LiveFill::finish_step(const KeptLayout& kept) {
  const KeptTask& task = kept.tasks.at(views_task(plan_.before).value());
  const IdleCircuit circuit{[&kept](TaskId id) { return kept.operators.at(id).work.get(); }, task.inbox.last,
                            task.time_ns};
  if (!std::exchange(has_drained_, true)) {
    feed_->step(circuit);
    if (fill_) fill_->end();
  }
  RS_RETURN_IF_ERROR(queue_.progress().status);
  RS_ASSIGN_OR_RETURN(step, is_filled_ || !fill_ ? io::Wake::Kind::kDone : fill_->step());
  is_filled_ = step == io::Wake::Kind::kDone;
  if (is_filled_) allow_indexes();
  const bool has_worked = feed_->step(circuit);
  RS_RETURN_IF_ERROR(queue_.progress().status);
  return has_worked ? io::Wake::Kind::kAgain : step;
}

// This thread may have used the file of the views.
Status LiveFill::leave_views(KeptLayout* kept) {
  if (kept->operators.at(views_task(plan_.before).value()).work->suspend()) return Ok();
  feed_->leave(false);
  *kept = {};
  return make_error(ErrorId::kViewFile, "could not write the file of the views",
                    {{"next", "free some space there, and repeat the update"}});
}

void LiveFill::end_snapshot(const KeptLayout& kept, Incarnation self) {
  failpoint("layout.filled");
  next_task_ = end_continued_snapshot(plan_.after, views_task(plan_.after).value(),
                                      kept.tasks.at(views_task(plan_.before).value()), members_, self, &writer_);
}

KeptLayout LiveFill::take_effect(KeptLayout* kept) {
  feed_->leave(true);
  KeptLayout next{.tasks = {{views_task(plan_.after).value(), next_task_.value()}}};
  for (const auto& [before, after] : members_) next.operators[after] = std::move(kept->operators.at(before));
  next_circuit_->move_to(&next);
  return next;
}
}  // namespace rs
