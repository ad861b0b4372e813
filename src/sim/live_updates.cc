// The part of EngineHost that updates a job without ending its process, as a job that serves views does (V9, V10).
#include <utility>

#include "engine/circuit/members.h"
#include "sim/engine_host.h"

namespace rs::sim {
Status EngineHost::open_live_update() {
  const NextLayout& next = next_.value();
  const Incarnation writer(std::exchange(minted_, minted_ + kReaders) + 1);
  const auto attempt = static_cast<uint32_t>(minted_ / kReaders);
  const LiveFill::Deps fill = updates_->with_wakers({.writer = writer, .scratch = scratch_options()});
  RS_ASSIGN_OR_RETURN(update, LiveUpdate::open({job_.graph, next.graph, next.origins, next.filled},
                                               {journal_.get(), layout_, attempt, fill}));
  update_ = std::move(update);
  return Ok();
}

// A second statement cancels the first one.
void EngineHost::begin_live_update() {
  if (!updates_ || draining_) return;
  StatusOr<NextLayout> next = job_.plan_again({job_.identity, job_.graph});
  if (!next.ok()) return job_failed(next.status());
  next_ = *std::move(next);
  if (const Status opened = open_live_update(); !opened.ok()) return up() ? job_failed(opened) : void();
  if (update_ != nullptr && !update_->fill().can_run_beside()) update_.reset();
  world_.trace.add("live update", update_ != nullptr ? 1 : 0);
  updates_->attach(
      [this] {
        const TaskId views = views_task(job_.graph).value();
        if (Task* const task = find({views, current(views)})) wake(task);
      },
      nullptr);
  updates_->run(update_);
  if (random_.below(4) > 0) return;
  // A fill that is too slow is completed after the drain.
  const int64_t at_ns = world_.clock.now_ns() + static_cast<int64_t>(random_.below(2'000'000));
  world_.scheduler.post(at_ns, [this, number = boot_number_] {
    if (number != boot_number_ || !up() || !next_) return;
    wants_rescale_ = true;
    drain();
  });
}

void EngineHost::follow_live_update() {
  if (!next_ || draining_) return;
  const StatusOr<bool> is_ready = update_ != nullptr ? update_->fill().is_ready() : true;
  if (!is_ready.ok()) return job_failed(is_ready.status());
  if (!*is_ready) return;
  wants_rescale_ = true;
  drain();
}

// The result is empty unless the task of the views has left its states.
KeptLayout EngineHost::stop_tasks() {
  KeptLayout kept;
  for (const io::LoopInfo& loop : world_.scheduler.loops())
    if (loop.process == process_->id && loop.name != "journal" && loop.name != "update") world_.scheduler.kill(loop.id);
  updates_->attach(nullptr, nullptr);
  updates_->take();
  for (auto& [end, life] : lives_) {
    life->started = false;
    life->task->post({kPacerLink, 0, end.first, Incarnation(0), Stop{}});
    life->task->step();
    life->count(&counts_);
    life->task->release_states(&kept);
    for (const auto& [id, scratch] : life->scratches)
      if (kept.operators.contains(id)) kept.operators.at(id).scratch = scratch;
  }
  if (!kept.tasks.contains(views_task(job_.graph).value())) {
    if (update_ != nullptr) update_->fill().feed().leave(false);
    update_.reset();
    kept = {};
  }
  lives_.clear();
  network_.process_died();
  ++boot_number_;
  return kept;
}

// If the states cannot stay in memory, the next start of the process changes the layout.
Status EngineHost::end_live_update(const Settled& settled) {
  kept_ = stop_tasks();
  if (!kept_.tasks.empty() && update_ == nullptr) RS_RETURN_IF_ERROR(open_live_update());
  if (update_ == nullptr) return start_again(), Ok();
  NextLayout next = *std::exchange(next_, std::nullopt);
  Scratch scratch(scratch_options());
  const Incarnation writer(std::exchange(minted_, minted_ + kReaders) + 1);
  RS_RETURN_IF_ERROR(update_->finish(
      {job_.graph, next.graph, next.origins, layout_, writer, settled.sink_tuples, &scratch, {}, next.filled}, &kept_));
  KeptLayout unused = std::move(kept_);
  kept_ = update_->take_effect(&unused);
  world_.trace.add("states are kept", kept_.operators.size());
  begin_layout(std::move(next), std::exchange(update_, nullptr)->next_layout(), settled.last);
  settled_.reset();
  draining_ = false;
  RS_RETURN_IF_ERROR(open_layout_logs());
  start_tasks();
  return Ok();
}
}  // namespace rs::sim
