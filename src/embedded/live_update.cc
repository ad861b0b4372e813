#include "embedded/live_update.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "embedded/linked_log.h"
#include "engine/time/stage_time.h"
#include "lifecycle/fingerprint.h"

namespace rs {
LiveUpdate::LiveUpdate(const Graph& before, const Deps& deps, uint32_t next_layout)
    : journal_(*deps.journal), next_layout_(next_layout), old_logs_(deps.journal, deps.layout, before) {}

StatusOr<std::unique_ptr<LiveUpdate>> LiveUpdate::open(UpdatePlan plan, Deps deps) {
  std::optional<MemberIds> members = kept_members(plan);
  if (!members) return nullptr;
  const TaskId log = LayoutLogs(deps.journal, deps.layout, plan.before).in_journal(views_task(plan.before).value());
  RS_ASSIGN_OR_RETURN(chain, chain_of_log(log, deps.journal));
  if (chain.size() >= kMostLinks) return nullptr;
  RS_ASSIGN_OR_RETURN(next, next_free_layout(std::max(deps.layout, deps.last_tried), plan.before, *deps.journal));
  std::unique_ptr<LiveUpdate> update(new LiveUpdate(plan.before, deps, next));
  RS_RETURN_IF_ERROR(update->start(std::move(plan), *std::move(members), std::move(deps.fill)));
  return update;
}

Status LiveUpdate::start(UpdatePlan plan, MemberIds members, LiveFill::Deps deps) {
  LogContents nothing;
  LayoutLogs next_logs(&journal_, next_layout_, plan.after);
  RS_ASSIGN_OR_RETURN(log, next_logs.open(views_task(plan.after).value(), deps.writer, &nothing, deps.wake_fill));
  RS_CHECK(nothing.records.empty(), "no other layout has records under this number");
  log_ = std::move(log);
  log_->append(link_record(old_logs_.in_journal(views_task(plan.before).value())));
  deps.logs = &old_logs_;
  deps.first_log = TaskId(static_cast<uint32_t>(plan.before.tasks.size()));
  deps.circuit_log = log_.get();
  fill_.emplace(std::move(plan), std::move(members), std::move(deps));
  return Ok();
}

// Once all logs are written, only the job's record can tell whether they are needed.
LiveUpdate::~LiveUpdate() {
  if (log_ != nullptr && !is_written_ && journal_.sync().ok()) log_->trim(log_->durable_end() + 1);
}

Status LiveUpdate::complete_fill(const LayoutMove& move, const KeptLayout& kept) {
  for (;;) {
    if (move.is_cancelled && move.is_cancelled()) return absl::CancelledError("the update was cancelled");
    RS_ASSIGN_OR_RETURN(step, fill().finish_step(kept));
    if (step == io::Wake::Kind::kDone) return Ok();
    if (step == io::Wake::Kind::kIdle) RS_RETURN_IF_ERROR(journal_.sync());
  }
}

// A group outside the circuit is moved if all its tasks have left their states, and it stays as it is.
Status LiveUpdate::link_tasks(const KeptLayout& kept, LayoutMove* move) {
  const GroupGraph old(move->before), next(move->now);
  const Fingerprints old_prints(old), prints(next);
  LayoutLogs next_logs(&journal_, next_layout_, move->now);
  for (uint32_t group = 0; group < next.size(); ++group) {
    const TaskSpec& spec = next.task(group);
    if (spec.circuit) move->written_groups.insert(group);
    const std::optional<uint32_t> origin = move->origins[group];
    if (spec.circuit || !origin || !spec.fold || std::ranges::count(move->filled, group) > 0) continue;
    const std::vector<TaskId> before = old.tasks(*origin), after = next.tasks(group);
    const auto is_kept = [&](TaskId id) { return kept.tasks.contains(id) && !linked_.contains(id); };
    RS_ASSIGN_OR_RETURN(chain, chain_of_log(old_logs_.in_journal(before[0]), &journal_));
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
      next_tasks_[after[i]] =
          end_continued_snapshot(move->now, after[i], kept.tasks.at(before[i]), std::nullopt, move->writer, &writer);
      linked_[before[i]] = after[i];
    }
  }
  return Ok();
}

Status LiveUpdate::finish(LayoutMove move, KeptLayout* kept) {
  Status status = complete_fill(move, *kept);
  status.Update(fill().leave_views(kept));
  RS_RETURN_IF_ERROR(status);
  is_written_ = true;
  fill().end_snapshot(*kept, move.writer);
  RS_RETURN_IF_ERROR(link_tasks(*kept, &move));
  RS_RETURN_IF_ERROR(write_other_logs(move, next_layout_, &journal_));
  return journal_.sync();
}

KeptLayout LiveUpdate::take_effect(KeptLayout* kept) {
  RS_CHECK(is_written_, "the next layout has its logs");
  KeptLayout next = fill().take_effect(kept);
  next.tasks.merge(next_tasks_);
  for (const auto& [before, after] : linked_) next.operators[after] = std::move(kept->operators.at(before));
  return next;
}
}  // namespace rs
