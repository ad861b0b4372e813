// How a DURABLE task starts from its log, or from the logs or the memory of the layout before (E11, L6, V10).
#include <algorithm>
#include <iterator>

#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "engine/circuit/circuit.h"
#include "engine/task/durable_task.h"
#include "engine/task/key_filter.h"

namespace rs {
namespace {
constexpr size_t kRecoveryStepBytes = 1u << 20;

// Of the variant that logs state and `last` apart: the state counts though its commit did not come.
Status fold_states_alone(TaskHistory* history, Epoch folded, AggregateState* state) {
  auto& epochs = history->epochs;
  for (size_t i = 0; i < epochs.size(); ++i) {
    const bool known = i + 1 < epochs.size() && epochs[i + 1].record.epoch <= folded;
    if (epochs[i].record.epoch.value != 0 || known || !state) continue;
    for (const StoredPtr& change : epochs[i].states) {
      RS_ASSIGN_OR_RETURN(payload, change->read());
      RS_RETURN_IF_ERROR(state->fold(*payload));
    }
  }
  std::erase_if(epochs, [](const LoggedEpoch& logged) { return logged.record.epoch.value == 0; });
  return Ok();
}

Status recall_changes(const TaskHistory& history, StatefulOperator* work) {
  for (const LoggedEpoch& logged : history.epochs) {
    for (const StoredPtr& change : logged.states) {
      RS_ASSIGN_OR_RETURN(payload, change->read());
      work->recall(*payload);
    }
  }
  return Ok();
}
}  // namespace

Status DurableTask::recover_later() {
  woken_();
  return absl::UnavailableError("its log is being read");
}

Status DurableTask::recover(LogContents&& contents) {
  if (!recovery_.history) {
    if (!recovery_.reader) {  // Only the first call brings the log's contents.
      recovery_.skips_former = broken(Variant::kHalfASnapshotCounts) && !contents.records.empty();
      recovery_.reader.emplace(std::move(contents));
    }
    RS_ASSIGN_OR_RETURN(is_read, recovery_.reader->step());
    if (!is_read) return recover_later();
    recovery_.history = recovery_.reader->take();
    recovery_.reader.reset();
  }
  if (!recovery_.inbox) {
    RS_ASSIGN_OR_RETURN(inbox, recovery_.kept ? restore_kept() : restore_history(&*recovery_.history));
    recovery_.inbox = std::move(inbox);
    recovery_.history.emplace();
  }
  RS_RETURN_IF_ERROR(closing_ ? recompute_finals() : restore_state(0));
  if (graph_.has_watermarks) counters_.time.set(time_.report());
  const Epoch last = recovery_.inbox->last;
  inbox_.start(*std::move(recovery_.inbox), last, senders_);
  if (world_.key_filters != nullptr) world_.key_filters->note_durable(spec(), last);
  const bool snapshot_holds_end = inbox_.all_final() && outbox_.final_epoch().value == 0 && backlog_ == nullptr;
  if (snapshot_holds_end) outbox_.ended(last);
  return Ok();
}

StatusOr<InboxState> DurableTask::restore_history(TaskHistory* history) {
  InboxState state;
  if (!history->snapshot && history->epochs.empty() && world_.former.last.value > 0) {
    if (!recovery_.skips_former) RS_RETURN_IF_ERROR(take_over());
    if (!broken(Variant::kPositionsFromZero)) state.last = world_.former.last;
  }
  if (const auto& snapshot = history->snapshot) {
    state = snapshot->record.inbox;
    snapshot_position_ = snapshot->position;
    snapshot_epoch_ = snapshot->record.epoch;
    for (const StoredPtr& group : snapshot->groups) snapshot_bytes_ += group->size();
  }
  logged_bytes_ = log_->live_bytes() - std::min(log_->live_bytes(), snapshot_bytes_);
  if (broken(Variant::kPositionsOutsideCommit))
    RS_RETURN_IF_ERROR(fold_states_alone(history, state.last, work_->state()));
  if (const TimeRecord* time = last_time(*history)) RS_RETURN_IF_ERROR(time_.restore(*time));
  if (work_->state() != nullptr) replay_.add({history, 1});
  if (work_->state() == nullptr) RS_RETURN_IF_ERROR(recall_changes(*history, work_.get()));
  outbox_.start(history->epochs.empty() ? state.last : Epoch(history->epochs.front().record.epoch.value - 1), Epoch(0));
  for (LoggedEpoch& logged : history->epochs) {
    const EpochRecord& record = logged.record;
    const bool folded = record.epoch <= state.last;  // The snapshot holds its changes.
    if (closing_ || (!folded && (record.epoch != state.last.next() || record.finals.size() != inbox_.size())))
      return make_error(ErrorId::kStateDamaged, "an epoch is missing from the log of task " + spec().name);
    positions_.emplace_back(record.epoch, logged.position);
    restore_outputs(record,
                    {std::make_move_iterator(logged.outputs.begin()), std::make_move_iterator(logged.outputs.end())});
    if (!folded) state.add(record.epoch, record.finals, record.digests, graph_.window_epochs);
  }
  return state;
}

// A snapshot that is under way is given up, and the next layout begins it again.
void DurableTask::note_stopped() {
  if (!is_idle() || is_stopped_by_snapshot() || inbox_.all_final() || outbox_.acknowledged() < inbox_.state().last)
    return;
  if (unwritten_ || snapshotting_) logged_bytes_ = log_->live_bytes();
  unwritten_.reset();
  is_suspended_ = !time_.has_clock() && work_->suspend();
}

void DurableTask::release_states(KeptLayout* kept) {
  if (!is_suspended_) return;
  kept->tasks[id_] = {inbox_.state(), time_.for_snapshot(), time_ns_, snapshot_epoch_, logged_bytes_};
  if (circuit_ != nullptr) return circuit_->release_operators(&kept->operators);
  kept->operators[id_] = {.spec = kept_spec_ ? kept_spec_ : spec().fold, .work = std::move(work_)};
}

void DurableTask::take_states(KeptLayout* kept) {
  auto own = kept->tasks.extract(id_);
  if (own.empty()) return;
  recovery_.kept = std::move(own.mapped());
  knows_log_ = true;
  if (circuit_ != nullptr) {
    recovery_.kept_entries = circuit_->take_operators(&kept->operators);
    return;
  }
  const KeptOperator former = std::move(kept->operators.extract(id_).mapped());
  work_->take_over(former.work.get());
  kept_spec_ = former.spec;
}

// The log is not trimmed until the next snapshot, because the task does not know where the last one begins.
StatusOr<InboxState> DurableTask::restore_kept() {
  const KeptTask& kept = recovery_.kept.value();
  if (kept.time) RS_RETURN_IF_ERROR(time_.restore(*kept.time));
  time_ns_ = kept.time_ns;
  snapshot_epoch_ = kept.snapshot_epoch;
  logged_bytes_ = kept.logged_bytes;
  snapshot_bytes_ = log_->live_bytes() - std::min(log_->live_bytes(), logged_bytes_);
  replay_.add_payloads(std::move(recovery_.kept_entries));
  outbox_.start(kept.inbox.last, Epoch(0));
  return kept.inbox;
}

Status DurableTask::fold_former_state() {
  if (work_->state() == nullptr && !time_.has_clock()) return Ok();
  if (!recovery_.former) {
    CircuitLogs* const circuits = &recovery_.former_circuits.emplace(world_.logs, self_, woken_, &spool_);
    recovery_.former.emplace(world_.former, world_.logs, self_, woken_, &spool_, circuits);
  }
  RS_RETURN_IF_ERROR(recovery_.former->fold_into(work_->state()));
  RS_RETURN_IF_ERROR(time_.inherit(recovery_.former->times()));
  recovery_.former.reset();
  recovery_.former_circuits.reset();
  return Ok();
}

// The log begins with a snapshot of what the layout before had for this task. The task says to nobody that it has the
// epoch before that is durable: until then the next life has to do the same again, and needs the old logs.
Status DurableTask::take_over() {
  if (unwritten_) {
    continue_snapshot();
  } else if (!snapshotting_) {
    RS_RETURN_IF_ERROR(circuit_ != nullptr ? circuit_->load_former_states(self_, woken_, &spool_)
                                           : fold_former_state());
    begin_snapshot({.last = world_.former.last});
  }
  if (unwritten_ && !is_snapshot_congested()) return recover_later();
  if (!snapshotting_ || log_->durable_end() < snapshotting_->position)
    return absl::UnavailableError("its first snapshot is being written");
  snapshot_position_ = snapshot_first_;
  snapshot_epoch_ = snapshotting_->epoch;
  snapshotting_.reset();
  return Ok();
}

// What the log holds of the outputs does not wait for the state: a large one is folded piece by piece, and receivers
// are answered between (docs/internals/design/engine.md#what-a-task-logs).
Status DurableTask::restore_state(size_t bytes) {
  if (work_->state() == nullptr) return Ok();
  RS_RETURN_IF_ERROR(replay_.step(bytes, work_->state()));
  if (!replay_.done()) return Ok();
  if (spec().emit_changes) work_->state()->track_changes(true);
  count_own_state();
  return note_durable();
}

// Final values are a function of the state alone, so the log does not hold them
// (docs/internals/design/engine.md#what-a-task-logs). The final epoch then becomes the closing one again, without
// input.
void DurableTask::restore_outputs(const EpochRecord& record, Chunks outputs) {
  if (record.outputs_from_state) {
    const ClosedEpoch epoch{.epoch = record.epoch,
                            .final = true,
                            .time_ns = record.time_ns,
                            .progress = time_.after({kEndOfTime, kEndOfTime, record.time_ns / 1000})};
    closing_ = Closing{.epoch = epoch, .part = epoch};
    router_.begin(record.epoch, Origin{id_});
    return;
  }
  for (auto& [out, chunk] : outputs)
    if (!broken(Variant::kLogWithoutOutputs)) outbox_.put(out, std::move(chunk));
  pass_fill(record.epoch, record.is_filling, record.lacks_input);
  const TimeRecord time = record.time.value_or(TimeRecord());
  outbox_.close(record.epoch, record.final, record.time_ns, time.watermarks,
                broken(Variant::kStatusNotLogged) ? std::vector<InputStatus>() : time.statuses);
  outbox_.release(record.epoch);
}

Status DurableTask::recompute_finals() {
  RS_CHECK(closing_ && closing_->epoch.final, "only final values are left out of the log");
  if (closing_->phase == Closing::Phase::kFeed) {
    RS_RETURN_IF_ERROR(restore_state(kRecoveryStepBytes));
    if (!replay_.done()) return recover_later();
    work_->seal();
    closing_->phase = Closing::Phase::kRun;
  }
  io::Wake wake;
  RS_ASSIGN_OR_RETURN(done, run(&wake));
  RS_RETURN_IF_ERROR(spool_.status());
  if (!done) return recover_later();
  Closing closing = *std::exchange(closing_, std::nullopt);
  const ClosedEpoch& epoch = closing.epoch;
  restore_outputs({.epoch = epoch.epoch,
                   .final = true,
                   .time_ns = epoch.time_ns,
                   .time = time_.end_epoch(epoch, watermarks_after(epoch.progress, true))},
                  std::move(closing.outputs));
  return Ok();
}
}  // namespace rs
