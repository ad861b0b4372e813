#include "engine/durable_task.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/variants.h"
#include "engine/framed/operator_work.h"
#include "engine/place.h"
#include "engine/program_work.h"
#include "engine/whole_input_work.h"

namespace rs {
namespace {
constexpr uint64_t kSnapshotBytes = 8u << 20;  // of log since the last snapshot, at the least: a restart reads it
constexpr uint64_t kSnapshotEpochs = 2048;     // Or so many records, however small: each costs the store memory.

// Of the variant that logs state and `last` apart: the state counts though its commit did not come.
Status fold_states_alone(TaskHistory* history, Epoch folded, AggregateState* state) {
  auto& epochs = history->epochs;
  for (size_t i = 0; i < epochs.size(); ++i) {
    const bool known = i + 1 < epochs.size() && epochs[i + 1].record.epoch <= folded;
    if (epochs[i].record.epoch.value != 0 || known || !state) continue;
    for (const std::string& change : epochs[i].states) RS_RETURN_IF_ERROR(state->fold(change));
  }
  std::erase_if(epochs, [](const LoggedEpoch& logged) { return logged.record.epoch.value == 0; });
  return Ok();
}
}  // namespace

DurableTask::DurableTask(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world,
                         std::function<void()> woken)
    : Task(graph, id, self, world, std::move(woken)),
      router_(spec(), this, graph.max_line_bytes),
      chain_(spec(), &router_),
      work_(make_work()) {}

std::unique_ptr<StatefulOperator> DurableTask::make_work() {
  if (spec().fold) return spec().fold->make_stateful(spec().emit_changes, &chain_);
  if (has_whole_input(spec())) return make_whole_input_work(spec(), &chain_, world_, graph_.program_limits);
  const ProgramPolicy policy = program_policy(graph_, id_, world_, &router_, &inbox_);
  if (!is_operator()) return make_program_work(spec(), &chain_, world_.children, world_.clock, policy);
  return make_operator_work(spec(), has_keyed_operator(graph_, id_), &chain_, world_.children, world_.clock, policy);
}

Status DurableTask::recover(LogContents&& contents) {
  const bool skips_former = broken(Variant::kHalfASnapshotCounts) && !contents.records.empty();
  StatusOr<TaskHistory> history = read_history(std::move(contents));
  if (!history.ok()) return history.status();
  InboxState state;
  const bool is_empty = !history->snapshot && history->epochs.empty();
  if (is_empty && world_.former.last.value > 0) {
    if (!skips_former) RS_RETURN_IF_ERROR(take_over());
    if (!broken(Variant::kPositionsFromZero)) state.last = world_.former.last;
  }
  if (auto& snapshot = history->snapshot) {
    state = snapshot->record.inbox;
    snapshot_position_ = snapshot->position;
    snapshot_epoch_ = snapshot->record.epoch;
    for (std::string& group : snapshot->groups) {
      snapshot_bytes_ += group.size();
      unfolded_.push_back(std::move(group));
    }
  }
  if (broken(Variant::kPositionsOutsideCommit)) {
    RS_RETURN_IF_ERROR(fold_states_alone(&*history, state.last, work_->state()));
  }
  Epoch base = history->epochs.empty() ? state.last : Epoch(history->epochs.front().record.epoch.value - 1);
  outbox_.start(base, Epoch(0));
  for (LoggedEpoch& logged : history->epochs) {
    const EpochRecord& record = logged.record;
    positions_.emplace_back(record.epoch, logged.position);
    const bool folded = record.epoch <= state.last;  // the snapshot holds its changes
    for (std::string& change : logged.states) {
      if (!work_->state()) work_->recall(change);
      if (!folded && work_->state()) unfolded_.push_back(std::move(change));
    }
    RS_RETURN_IF_ERROR(restore_outputs(&logged));
    if (folded) continue;
    if (record.epoch != state.last.next() || record.finals.size() != inbox_.size()) {
      return make_error(ErrorId::kStateDamaged, "an epoch is missing from the log of task " + spec().name);
    }
    state.add(record.epoch, record.finals, record.digests, graph_.window_epochs);
  }
  RS_RETURN_IF_ERROR(restore_state(1));
  Epoch last = state.last;
  inbox_.start(std::move(state), last, senders_);
  bool snapshot_holds_end = inbox_.all_final() && outbox_.final_epoch().value == 0;
  if (snapshot_holds_end) outbox_.ended(last);
  return Ok();
}

// The log begins with a snapshot of what the layout before had for this task. The task says to nobody that it has the
// epoch before that is durable: until then the next life has to do the same again, and needs the old logs.
Status DurableTask::take_over() {
  if (!snapshotting_) {
    if (AggregateState* state = work_->state()) {
      if (!former_) former_.emplace(world_.former, world_.logs, self_, woken_);
      RS_RETURN_IF_ERROR(former_->fold_into(state));
      former_.reset();
    }
    write_snapshot({.last = world_.former.last});
  }
  if (log_->durable_end() < snapshotting_->position)
    return absl::UnavailableError("its first snapshot is being written");
  snapshot_position_ = snapshot_first_;
  snapshot_epoch_ = snapshotting_->epoch;
  snapshotting_.reset();
  return Ok();
}

// What the log holds of the outputs does not wait for the state: a large one is folded piece by piece, and receivers
// are answered between (docs/design/0024-outputs-first.md).
Status DurableTask::restore_state(size_t pieces) {
  for (; pieces > 0 && !unfolded_.empty(); --pieces, unfolded_.pop_front())
    RS_RETURN_IF_ERROR(work_->state()->fold(unfolded_.front()));
  if (!unfolded_.empty() || !work_->state()) return Ok();
  if (spec().emit_changes) work_->state()->track_changes(true);
  count_state();
  return Ok();
}

void DurableTask::count_state() {
  counters_.missing_numbers.set(work_->state()->missing_numbers());
  counters_.state_keys.set(work_->state()->keys());
  counters_.state_bytes.set(work_->state()->bytes());
}

// Final values are a function of the state alone, so the log does not hold them (docs/design/0009-final-values.md).
Status DurableTask::restore_outputs(LoggedEpoch* logged) {
  const EpochRecord& record = logged->record;
  if (record.outputs_from_state) {
    RS_RETURN_IF_ERROR(restore_state(SIZE_MAX));
    router_.begin(record.epoch, Origin{id_});
    io::Wake wake;
    StatusOr<bool> done = work_->run({.epoch = record.epoch, .final = true}, &wake);
    if (!done.ok()) return done.status();
    router_.flush_lines();
    router_.flush_combined();
    logged->outputs = std::exchange(outputs_, {});
  }
  for (auto& [out, chunk] : logged->outputs) {
    if (!broken(Variant::kLogWithoutOutputs)) outbox_.put(out, std::move(chunk));
  }
  outbox_.close(record.epoch, record.final, record.time_ns);
  outbox_.release(record.epoch);
  return Ok();
}

void DurableTask::inbox_chunk(size_t in, Chunk chunk) {
  count_in(chunk);
  uint64_t bytes = chunk.bytes();
  work_->chunk(in, std::move(chunk));
  inbox_.handled(in, bytes);
}

void DurableTask::inbox_discard() {
  counters_.discards.add(1);
  if (!broken(Variant::kFoldHalfEpoch)) work_->discard();
}

void DurableTask::made(size_t out, Chunk chunk) {
  counters_.tuples_out.add(chunk.tuples);
  outputs_.emplace_back(out, std::move(chunk));
}

StatusOr<io::Wake> DurableTask::work() {
  if (!unfolded_.empty() && !broken(Variant::kStateNotAwaited)) {
    RS_RETURN_IF_ERROR(restore_state(1));
    return io::Wake{io::Wake::Kind::kAgain};
  }
  io::Wake wake;
  if (settle()) wake.kind = io::Wake::Kind::kAgain;
  if (!closing_ && (!commit_ || is_operator()) && inbox_.complete() && outbox_.may_open(inbox_.open())) {
    work_->seal();  // before close() hands over chunks of the next epoch
    closing_ = inbox_.close();
    router_.begin(closing_->epoch, Origin{id_});
  }
  if (closing_ && !has_run_) RS_RETURN_IF_ERROR(run_epoch(&wake));
  if (has_run_ && !commit_) {
    commit();
    if (settle() || is_operator()) wake.kind = io::Wake::Kind::kAgain;
  }
  if (!closing_ && wake.kind == io::Wake::Kind::kIdle && !inbox_.all_final())
    RS_RETURN_IF_ERROR(work_->between_epochs(&wake));
  return wake;
}

Status DurableTask::run_epoch(io::Wake* wake) {
  const StatusOr<bool> done = work_->run(*closing_, wake);
  counters_.retries.set(work_->counts().retries);
  counters_.unread.set(work_->counts().unread);
  if (!work_->state()) counters_.state_bytes.set(work_->held_bytes());
  if (!done.ok()) return placed(done.status(), absl::StrCat("epoch ", closing_->epoch.value));
  has_run_ = *done;
  program_works_ = !*done;
  if (!*done) return Ok();
  router_.flush_lines();
  router_.flush_combined();
  return Ok();
}

// E4: one logical append.
void DurableTask::commit() {
  RS_CHECK(closing_ && !commit_, "one commit at a time, of an epoch that is closed");
  SectionWriter writer(log_.get());
  writer.begin();
  for (const Chunk& change : work_->changes()) {
    if (!(broken(Variant::kOperatorStateNotLogged) && is_operator())) writer.state(*change.payload);
  }
  if (broken(Variant::kPositionsOutsideCommit)) {  // the state first, `last` in a second append
    writer.commit(EpochRecord{});
    writer.end();
    writer.begin();
  }
  EpochRecord record{.epoch = closing_->epoch, .final = closing_->final, .time_ns = closing_->time_ns};
  // An operator need not be deterministic, so only an aggregate can make its final values again.
  record.outputs_from_state = record.final && spec().fold && !spec().emit_changes && work_->finals_follow_from_state();
  for (const auto& [out, chunk] : outputs_) {
    if (broken(Variant::kOperatorFinalsNotLogged) && record.final && is_operator()) break;
    if (!record.outputs_from_state && !(broken(Variant::kQuarantineNotLogged) && router_.is_quarantine(out)))
      writer.output(out, chunk);
  }
  record.finals = inbox_.state().finals;
  record.digests = closing_->digests;
  RS_CHECK(record.digests.size() == record.finals.size(), "a digest for each channel (E7)");
  failpoint("durable.before-commit");
  writer.commit(record);
  if (!work_->state()) remember_digests(&writer);
  commit_ = Commit{closing_->epoch, writer.end()};
  positions_.emplace_back(closing_->epoch, writer.first_position());
  for (auto& [out, chunk] : outputs_) outbox_.put(out, std::move(chunk));
  outputs_.clear();
  outbox_.close(closing_->epoch, closing_->final, closing_->time_ns);
  closing_.reset();
  has_run_ = false;
  if (work_->state()) count_state();
  if (is_operator()) snapshot();  // Its next epoch may change the state before this commit is durable.
  failpoint("durable.commit-appended");
}

// E7: what compares the last epochs outlives their records, which go with the acknowledgement of their outputs. An
// aggregate's snapshot holds it too.
void DurableTask::remember_digests(SectionWriter* writer) {
  writer->snapshot_begin();
  writer->snapshot({.epoch = inbox_.state().last, .incarnation = self_, .inbox = inbox_.state()});
}

bool DurableTask::settle() {
  uint64_t durable = log_->durable_end();
  bool moved = false;
  if (snapshotting_ && durable >= snapshotting_->position) {
    failpoint("durable.snapshot-durable");
    snapshot_position_ = snapshot_first_;
    snapshot_epoch_ = snapshotting_->epoch;
    snapshotting_.reset();
    trim();
  }
  if (commit_ && durable >= commit_->position) {
    failpoint("durable.commit-durable");
    Epoch epoch = commit_->epoch;
    RS_CHECK((closing_ ? epoch.next() : epoch) == inbox_.state().last, "at most one epoch closes during a commit");
    commit_.reset();
    outbox_.release(epoch);
    failpoint("durable.before-ack");
    inbox_.durable(epoch);
    if (!is_operator()) snapshot();
    trim();
    moved = true;
  }
  return moved;
}

// E9: when the log has grown by as much as the state and by kSnapshotBytes or kSnapshotEpochs, or holds up the journal.
void DurableTask::snapshot() {
  RS_CHECK(!closing_, "a snapshot holds whole epochs");
  if (snapshotting_ || !work_->state() || inbox_.all_final()) return;
  const bool many_records = inbox_.state().last.value - snapshot_epoch_.value >= kSnapshotEpochs;
  const uint64_t enough = std::max(many_records ? 0 : kSnapshotBytes, snapshot_bytes_);
  if (log_->live_bytes() < enough + snapshot_bytes_ && !log_->wants_snapshot()) return;
  write_snapshot(inbox_.state());
}

void DurableTask::write_snapshot(const InboxState& inbox) {
  SectionWriter writer(log_.get());
  writer.snapshot_begin();
  snapshot_bytes_ = work_->state() ? put_groups(work_->state(), &writer) : 0;
  writer.snapshot({.epoch = inbox.last, .incarnation = self_, .inbox = inbox});
  snapshotting_ = Commit{inbox.last, writer.end()};
  snapshot_first_ = writer.first_position();
}

// Without state (a program) an acknowledged epoch is not needed; the last durable record stays, it says `last`: one
// that is on its way may be lost though the trim is not.
void DurableTask::trim() {
  Epoch acknowledged = outbox_.acknowledged();
  Epoch folded = work_->state() ? snapshot_epoch_ : acknowledged;
  Epoch gone = std::min(acknowledged, folded);
  size_t keep = work_->state() ? 0 : commit_ ? 2 : 1;
  while (positions_.size() > keep && positions_.front().first <= gone) positions_.pop_front();
  uint64_t needed = positions_.empty() ? snapshot_position_ : positions_.front().second;
  if (work_->state() && snapshot_position_ != 0) needed = std::min(needed, snapshot_position_);
  if (work_->state() && snapshot_position_ == 0) return;
  log_->trim(needed);
}

void DurableTask::outbox_acknowledged(Epoch) { trim(); }
}  // namespace rs
