#include "embedded/live_update.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "embedded/linked_log.h"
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

bool keeps_state_alike(const TaskSpec& before, const TaskSpec& after) {
  return before.circuit.has_value() == after.circuit.has_value() && before.unstored_sides == after.unstored_sides &&
         before.error_handling == after.error_handling &&
         weighted::order_of_rows(before) == weighted::order_of_rows(after);
}

// Returns nothing if a state enters or leaves the circuit, changes its form, or is needed twice.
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

LiveUpdate::LiveUpdate(UpdatePlan plan, Deps deps, MemberIds members, uint32_t next_layout)
    : plan_(std::move(plan)),
      deps_(std::move(deps)),
      members_(std::move(members)),
      next_layout_(next_layout),
      old_logs_(deps_.journal, deps_.layout, plan_.before),
      queue_(deps_.wake_fill, deps_.wake_circuit),
      scratch_(deps_.scratch) {}

StatusOr<std::unique_ptr<LiveUpdate>> LiveUpdate::open(UpdatePlan plan, Deps deps) {
  std::optional<MemberIds> members = kept_members(plan);
  if (!members) return nullptr;
  const TaskId log = LayoutLogs(deps.journal, deps.layout, plan.before).in_journal(views_task(plan.before).value());
  RS_ASSIGN_OR_RETURN(chain, chain_of_log(log, deps.journal));
  if (chain.size() >= kMostLinks) return nullptr;
  RS_ASSIGN_OR_RETURN(next, next_free_layout(std::max(deps.layout, deps.last_tried), plan.before, *deps.journal));
  std::unique_ptr<LiveUpdate> update(new LiveUpdate(std::move(plan), std::move(deps), *std::move(members), next));
  RS_RETURN_IF_ERROR(update->start());
  return update;
}

Status LiveUpdate::start() {
  LogContents nothing;
  LayoutLogs next_logs(deps_.journal, next_layout_, plan_.after);
  RS_ASSIGN_OR_RETURN(log, next_logs.open(views_task(plan_.after).value(), deps_.writer, &nothing, deps_.wake_fill));
  RS_CHECK(nothing.records.empty(), "no other layout has records under this number");
  log_ = std::move(log);
  log_->append(link_record(old_logs_.in_journal(views_task(plan_.before).value())));
  writer_.emplace(log_.get()).snapshot_begin();
  next_circuit_.emplace(plan_.before, plan_.after, &*writer_, &queue_, deps_.scratch);
  if (!plan_.filled.empty())
    fill_.emplace(FillSetup{plan_.before, plan_.after, plan_.origins, plan_.filled, &old_logs_,
                            TaskId(static_cast<uint32_t>(plan_.before.tasks.size())), deps_.writer, &scratch_,
                            deps_.wake_fill, deps_.warn, &queue_, &*next_circuit_});
  feed_.emplace(plan_.before, plan_.after, members_, fill_ ? fill_->reads() : std::deque<MemberRead>(), &queue_);
  return Ok();
}

// Once all logs are written, only the job's record can tell whether they are needed.
LiveUpdate::~LiveUpdate() {
  if (log_ != nullptr && !is_written_ && deps_.journal->sync().ok()) log_->trim(log_->durable_end() + 1);
}

bool LiveUpdate::has_plan(const UpdatePlan& other) const {
  return other.origins == plan_.origins && other.filled == plan_.filled && kept_members(other) == members_ &&
         views_of(other.after) == views_of(plan_.after) && prints_of(other.after) == prints_of(plan_.after);
}

void LiveUpdate::allow_indexes() {
  if (!std::exchange(allows_indexes_, true)) queue_.put_view_rows("");
}

bool LiveUpdate::has_caught_up() {
  const FillQueue::Progress progress = queue_.progress();
  if (progress.change_bytes > kMostChangeBytes) return true;
  if (fill_ && !fill_->awaits_changes()) return false;
  allow_indexes();
  if (!progress.has_indexes) return false;
  return progress.change_bytes <= kLastRoundBytes || ++large_rounds_ > kMostLargeRounds;
}

io::Wake LiveUpdate::step() {
  StatusOr<io::Wake::Kind> step = io::Wake::Kind::kIdle;
  if (fill_ && queue_.progress().status.ok()) step = fill_->step();
  if (!step.ok()) queue_.fail(step.status());
  const bool has_failed = !queue_.progress().status.ok();
  if (is_ready_.get() == 0 && (has_failed || has_caught_up())) {
    failpoint("update.caught-up");
    is_ready_.set(1);
    deps_.wake_control();
  }
  return {has_failed ? io::Wake::Kind::kIdle : *step};
}

StatusOr<bool> LiveUpdate::is_ready() const {
  RS_RETURN_IF_ERROR(queue_.progress().status);
  return is_ready_.get() != 0;
}

Status LiveUpdate::complete_fill(const LayoutMove& move, const KeptLayout& kept) {
  const KeptTask& task = kept.tasks.at(views_task(plan_.before).value());
  const IdleCircuit circuit{[&kept](TaskId id) { return kept.operators.at(id).work.get(); }, task.inbox.last,
                            task.time_ns};
  feed_->step(circuit);
  if (fill_) fill_->end();
  for (bool is_filled = !fill_;;) {
    RS_RETURN_IF_ERROR(queue_.progress().status);
    if (move.is_cancelled && move.is_cancelled()) return absl::CancelledError("the update was cancelled");
    RS_ASSIGN_OR_RETURN(step, is_filled ? io::Wake::Kind::kDone : fill_->step());
    is_filled = step == io::Wake::Kind::kDone;
    if (is_filled) allow_indexes();
    const bool has_worked = feed_->step(circuit);
    if (is_filled && !has_worked) return queue_.progress().status;
    if (step == io::Wake::Kind::kIdle && !has_worked) RS_RETURN_IF_ERROR(deps_.journal->sync());
  }
}

void LiveUpdate::end_snapshot(TaskId task, const KeptTask& former, const LayoutMove& move, SectionWriter* writer) {
  const TaskSpec spec =
      move.now.tasks[task.value].circuit ? task_of_circuit(move.now, task) : move.now.tasks[task.value];
  KeptTask& next = next_tasks_[task] = former;
  next.inbox = {.last = former.inbox.last};
  StageTime time(move.now, spec);
  if (former.time && !spec.circuit) time.restore(*former.time).IgnoreError();  // Only clocks can be malformed.
  next.time = time.for_snapshot();
  writer->continued(spec.circuit ? std::optional(members_) : std::nullopt);
  writer->snapshot({.epoch = next.inbox.last, .incarnation = move.writer, .inbox = next.inbox, .time = next.time});
  writer->end();
}

// A group outside the circuit is moved if all its tasks have left their states, and it stays as it is.
Status LiveUpdate::link_tasks(const KeptLayout& kept, LayoutMove* move) {
  const GroupGraph old(move->before), next(move->now);
  const Fingerprints old_prints(old), prints(next);
  LayoutLogs next_logs(deps_.journal, next_layout_, move->now);
  for (uint32_t group = 0; group < next.size(); ++group) {
    const TaskSpec& spec = next.task(group);
    if (spec.circuit) move->written_groups.insert(group);
    const std::optional<uint32_t> origin = move->origins[group];
    if (spec.circuit || !origin || !spec.fold || std::ranges::count(move->filled, group) > 0) continue;
    const std::vector<TaskId> before = old.tasks(*origin), after = next.tasks(group);
    const auto is_kept = [&](TaskId id) { return kept.tasks.contains(id) && !linked_.contains(id); };
    RS_ASSIGN_OR_RETURN(chain, chain_of_log(old_logs_.in_journal(before[0]), deps_.journal));
    if (before.size() != after.size() || !std::ranges::all_of(before, is_kept) || chain.size() >= kMostLinks ||
        old_prints.of_group(*origin) != prints.of_group(group) || !keeps_state_alike(old.task(*origin), spec) ||
        StageTime(move->now, spec).has_clock())
      continue;
    move->written_groups.insert(group);
    for (size_t i = 0; i < after.size(); ++i) {
      LogContents nothing;
      RS_ASSIGN_OR_RETURN(log, next_logs.open(after[i], move->writer, &nothing, [] {}));
      log->append(link_record(old_logs_.in_journal(before[i])));
      SectionWriter writer(log.get());
      writer.snapshot_begin();
      end_snapshot(after[i], kept.tasks.at(before[i]), *move, &writer);
      linked_[before[i]] = after[i];
    }
  }
  return Ok();
}

Status LiveUpdate::finish(LayoutMove move, KeptLayout* kept) {
  const TaskId circuit = views_task(plan_.before).value();
  Status status = complete_fill(move, *kept);
  if (!kept->operators.at(circuit).work->suspend()) {  // This thread may have used the file of the views.
    feed_->leave(false);
    *kept = {};
    status.Update(make_error(ErrorId::kViewFile, "could not write the file of the views",
                             {{"next", "free some space there, and repeat the update"}}));
  }
  RS_RETURN_IF_ERROR(status);
  failpoint("layout.filled");
  is_written_ = true;
  end_snapshot(views_task(plan_.after).value(), kept->tasks.at(circuit), move, &*writer_);
  RS_RETURN_IF_ERROR(link_tasks(*kept, &move));
  RS_RETURN_IF_ERROR(write_other_logs(move, next_layout_, deps_.journal));
  return deps_.journal->sync();
}

KeptLayout LiveUpdate::take_effect(KeptLayout* kept) {
  RS_CHECK(is_written_, "the next layout has its logs");
  feed_->leave(true);
  KeptLayout next{.tasks = std::move(next_tasks_)};
  for (const std::map<TaskId, TaskId>* const ids : {&members_, &std::as_const(linked_)})
    for (const auto& [before, after] : *ids) next.operators[after] = std::move(kept->operators.at(before));
  next_circuit_->move_to(&next);
  return next;
}
}  // namespace rs
