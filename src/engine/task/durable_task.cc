#include "engine/task/durable_task.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/variants.h"
#include "engine/circuit/circuit.h"
#include "engine/circuit/circuit_reader.h"
#include "engine/errors/place.h"
#include "engine/framed/operator_work.h"
#include "engine/program/program_work.h"
#include "engine/program/whole_input_work.h"
#include "engine/spill/scratch.h"
#include "engine/task/backlog_sink.h"
#include "engine/task/key_filter.h"
#include "engine/time/clock_work.h"
#include "engine/time/time_paths.h"

namespace rs {
namespace {
constexpr uint64_t kSnapshotBytes = 8u << 20;     // of log since the last snapshot, at the least: a restart reads it
constexpr uint64_t kSnapshotEpochs = 2048;        // Or so many records, however small: each costs the store memory.
constexpr uint64_t kPendingCopyBytes = 2U << 20;  // The commits of later epochs wait behind so much of a snapshot.
constexpr int64_t kLatestEventMicros = int64_t{1} << 58;  // It lies after the year 9999.

// True for a task that emits its final values when its own input has ended, as all do in a live job (T4).
bool ends_before_its_job(const Graph& graph, const TaskSpec& task) {
  if (!task.fold || task.emit_changes || !graph.has_watermarks || graph.inputs() == 1) return false;
  return has_endless_input(graph) || task.ends_early;
}
}  // namespace

DurableTask::DurableTask(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world,
                         std::function<void()> woken)
    : Task(graph, id, self, world, std::move(woken)),
      router_(spec().circuit ? TaskSpec() : spec(), this, graph.max_line_bytes),
      chain_(spec(), &router_),
      by_partition_(receives_partitions(graph, spec())),
      time_(graph, spec()),
      work_(make_work()) {
  if (graph.quarantines_only_late_rows) router_.keep_only_late_rows();
}

std::unique_ptr<StatefulOperator> DurableTask::make_work() {
  if (spec().circuit) {
    auto circuit = std::make_unique<Circuit>(graph_, Circuit::Host{spec(), world_, router_, this, &counters_});
    circuit_ = circuit.get();
    return circuit;
  }
  if (keeps_backlog(spec())) {
    ChunkSink* const quarantine = spec().outputs.empty() ? nullptr : this;
    auto sink = std::make_unique<BacklogSink>(
        BacklogSink::Host{graph_, id_, self_, world_, quarantine, &counters_, &spool_, woken_});
    backlog_ = sink.get();
    return sink;
  }
  if (spec().fold) return make_fold_work(spec(), &chain_, world_.scratch, world_.key_filters, graph_.job_id);
  if (is_clock_task(spec())) return std::make_unique<ClockWork>(&chain_);
  if (has_whole_input(spec())) return make_whole_input_work(spec(), &chain_, world_, graph_.program_limits);
  ProgramPolicy policy = program_policy(graph_, id_, world_, &router_, &inbox_);
  policy.fired_timers = time_.timers();
  policy.with_held_input = [this](std::vector<Chunk> chunks) {
    for (const Chunks* held : {&closing_.value().input, &open_}) {
      if (held->empty()) continue;
      if (const StatusOr<Chunk> last = loaded(held->back().second); last.ok()) chunks.push_back(*last);
    }
    return chunks;
  };
  if (!is_operator()) return make_program_work(spec(), &chain_, world_.children, world_.clock, policy);
  return make_operator_work(spec(), has_keyed_operator(graph_, id_), &chain_, world_.children, world_.clock, policy,
                            world_.scratch);
}

Chain* DurableTask::chain_of_member(TaskId member, size_t number) {
  return circuit_ != nullptr ? circuit_->chain(member, number) : chain(number);
}

const TaskCounters& DurableTask::counters_of(TaskId member) const {
  return circuit_ != nullptr ? circuit_->counters(member) : counters_;
}

void DurableTask::count_own_state() {
  if (circuit_ == nullptr && work_->state() != nullptr) count_state(*work_->state(), &counters_);
}

Status DurableTask::note_durable() {
  report_row_error(*work_, id_, &row_error_, &counters_, world_.events);
  return work_->note_durable();
}

void DurableTask::inbox_chunk(size_t in, Chunk chunk) {
  if (circuit_ == nullptr) count_in(chunk);
  const uint64_t bytes = chunk.bytes();
  if (holds_input())
    open_.emplace_back(in, spool_.keep(std::move(chunk)));
  else
    work_->chunk(in, std::move(chunk));
  inbox_.handled(in, bytes);
}

void DurableTask::inbox_discard() {
  counters_.discards.add(1);
  if (broken(Variant::kFoldHalfEpoch)) return;
  open_.clear();
  if (!holds_input()) work_->discard();
}

void DurableTask::made(size_t out, Chunk chunk) {
  RS_CHECK(closing_.has_value(), "an operator emits only while an epoch is closing");
  if (circuit_ == nullptr) count_out(out, chunk);
  closing_->outputs.emplace_back(out, spool_.keep(std::move(chunk)));
}

StatusOr<io::Wake> DurableTask::work() {
  if (!replay_.done() && !broken(Variant::kStateNotAwaited)) {
    RS_RETURN_IF_ERROR(restore_state(0));
    return io::Wake{io::Wake::Kind::kAgain};
  }
  io::Wake wake;
  if (settle()) wake.kind = io::Wake::Kind::kAgain;
  if (may_continue_snapshot()) continue_snapshot();
  if (backlog_ != nullptr && !closing_ && !unwritten_) RS_RETURN_IF_ERROR(deliver(&wake));
  if (circuit_ != nullptr && world_.circuit_reader != nullptr && has_committed_ && is_idle() &&
      world_.circuit_reader->read_step({std::bind_front(&Circuit::member, circuit_), inbox_.state().last, time_ns_}))
    wake.kind = io::Wake::Kind::kAgain;
  const bool may_close = !closing_ && !is_stopped_by_snapshot() && (!commit_ || is_operator());
  if (may_close && can_close_epoch() && outbox_.may_open(inbox_.open())) close_epoch();
  if (closing_) RS_RETURN_IF_ERROR(advance_epoch(&wake));
  if (may_continue_snapshot() && !is_snapshot_congested()) wake.kind = io::Wake::Kind::kAgain;
  if (!closing_ && wake.kind == io::Wake::Kind::kIdle && !inbox_.all_final())
    RS_RETURN_IF_ERROR(work_->between_epochs(&wake));
  return wake;
}

Status DurableTask::deliver(io::Wake* wake) {
  if (inbox_.all_final()) backlog_->end_input();
  RS_ASSIGN_OR_RETURN(timer_ns, backlog_->deliver(!commit_ && !snapshotting_));
  if (timer_ns != kNever && wake->kind == io::Wake::Kind::kIdle) *wake = {io::Wake::Kind::kAt, timer_ns};
  if (!backlog_->wants_snapshot() || commit_ || snapshotting_ || inbox_.all_final()) return Ok();
  backlog_->note_snapshot();
  begin_snapshot(inbox_.state());
  wake->kind = io::Wake::Kind::kAgain;
  return Ok();
}

// I5: after the end of its input, a sink adds epochs of its own until the output or the quarantine has all rows.
bool DurableTask::can_close_epoch() const {
  if (backlog_ == nullptr) return inbox_.complete();
  const bool needs_epoch = backlog_->needs_epoch();
  if (!inbox_.all_final()) return inbox_.complete() && (!backlog_->is_full() || needs_epoch);
  return outbox_.final_epoch().value == 0 && (backlog_->has_delivered_all() || needs_epoch);
}

void DurableTask::control(const Message& message) {
  if (backlog_ != nullptr && std::holds_alternative<Drain>(message.body)) backlog_->begin_drain();
}

void DurableTask::note_settled() {
  if (backlog_ == nullptr) return Task::note_settled();
  if (!replay_.done() || !inbox_.started()) return;
  const Epoch delivered = backlog_->settled_epoch(!closing_ && !commit_ && !unwritten_ && !snapshotting_);
  counters_.settled.set(std::max(counters_.settled.get(), std::min(outbox_.acknowledged(), delivered).value));
}

std::optional<Deadline> DurableTask::deadline(const Deadline& later) {
  if (closing_ || is_stopped_by_snapshot() || !replay_.done()) return std::nullopt;
  if (inbox_.all_final()) return later;
  if (time_.has_clock() && inbox_.had_input()) return kUnknownDeadline;  // This saves a search after each epoch.
  return earliest(work_->deadline(time_.progress()), time_.deadline(later));
}

void DurableTask::close_epoch() {
  Chunks input = std::exchange(open_, {});  // Before close() hands over chunks of the next epoch.
  if (!holds_input()) work_->seal();
  closing_ = Closing{.epoch = inbox_.close(), .input = std::move(input)};
  commit_timer_.begin(closing_->epoch.epoch, closing_->epoch.time_ns);
  if (backlog_ != nullptr) {
    backlog_->begin_epoch(closing_->epoch);
    closing_->epoch.final &= backlog_->has_delivered_all() && closing_->input.empty();
  }
  if (closing_->epoch.final) unwritten_.reset();
  if (TimeProgress& own = closing_->epoch.progress; awaits_table(spec()) && own.right != kEndOfTime)
    own.right = std::min(own.left, kLatestEventMicros);  // Only the events and their watermark are passed on (T9).
  closing_->epoch.progress = time_.after(closing_->epoch.progress);
  uint64_t bytes = 0;
  for (const auto& [in, chunk] : closing_->input) bytes += chunk.bytes();
  if (bytes > spool_.limit_bytes() || by_partition_ || backlog_ != nullptr)
    std::ranges::stable_sort(closing_->input, {}, [](const auto& entry) { return entry.second.origin.split; });
  if (by_partition_ && spec().program && !is_operator()) {  // Each run of a partition would cost a process.
    std::map<std::optional<ChunkPartition>, size_t> ranks;
    for (const auto& [in, chunk] : closing_->input) ranks.try_emplace(chunk.partition, ranks.size());
    std::ranges::stable_sort(closing_->input, {}, [&](const auto& entry) { return ranks.at(entry.second.partition); });
  }
  const TimeProgress& progress = closing_->epoch.progress;
  const bool is_right_first = progress.right == kEndOfTime || awaits_table(spec());
  if (by_partition_ && spec().right_from > 0 && (is_right_first || progress.left == kEndOfTime)) {
    // A table or an input that has ended comes first, so that the pairs leave with the partitions of the other one.
    std::ranges::stable_partition(
        closing_->input, [&](const auto& entry) { return (entry.first >= spec().right_from) == is_right_first; });
  }
  router_.begin(closing_->epoch.epoch, Origin{id_});
}

// Takes the closing epoch as far as one step allows. When the log is congested, the log wakes the task.
Status DurableTask::advance_epoch(io::Wake* wake) {
  using Phase = Closing::Phase;
  Closing& closing = *closing_;
  if (closing.phase == Phase::kFeed) {
    RS_RETURN_IF_ERROR(feed());
    closing.phase = Phase::kRun;
  }
  if (closing.phase == Phase::kRun) {
    RS_ASSIGN_OR_RETURN(has_run, run(wake));
    if (!has_run) return Ok();
    closing.phase = Phase::kLogChanges;
  }
  if (commit_) return Ok();
  if (closing.phase == Phase::kLogChanges) {
    if (!log_changes()) return Ok();
    closing.logged = 0;
    closing.phase = closing.has_more_parts || work_->wants_another_part() ? Phase::kFeed : Phase::kLogOutputs;
  }
  if (closing.phase == Phase::kFeed) {
    wake->kind = io::Wake::Kind::kAgain;
    return Ok();
  }
  RS_ASSIGN_OR_RETURN(is_logged, log_outputs());
  if (!is_logged) return Ok();
  commit();
  if (settle() || is_operator()) wake->kind = io::Wake::Kind::kAgain;
  return Ok();
}

// Gives the operator the next part of the epoch. A part has one partition, and that of a built-in operator fits in
// memory. The timers of an operator with keys belong to no partition, so they get an empty part before its lines.
// So do the events that a temporal join has kept.
Status DurableTask::feed() {
  Closing& closing = *closing_;
  const bool is_for_timers =
      closing.parts++ == 0 && by_partition_ && ((is_operator() && work_->state() != nullptr) || awaits_table(spec()));
  std::optional<ChunkPartition> partition;
  if (!closing.input.empty() && !is_for_timers) partition = closing.input.front().second.partition;
  const auto continues = [&] { return !closing.input.empty() && closing.input.front().second.partition == partition; };
  for (uint64_t bytes = 0; continues(); closing.input.pop_front()) {
    auto& [in, chunk] = closing.input.front();
    if (takes_parts() && bytes > 0 && bytes + chunk.bytes() > spool_.limit_bytes()) break;
    bytes += chunk.bytes();
    RS_ASSIGN_OR_RETURN(whole, loaded(std::move(chunk)));
    RS_ASSIGN_OR_RETURN(given, spec().input_repair.empty() ? std::move(whole) : input_repair_.apply(whole));
    if (spec().input_repair.empty() || given.bytes() > 0) work_->chunk(in, std::move(given));
  }
  if (holds_input()) work_->seal();
  describe_part(continues());
  router_.set_partition(time_.output_partition(partition));
  router_.set_clocks(time_.with_arrival(time_.clocks(partition, closing.epoch), closing.epoch));
  return Ok();
}

// Time advances only with the last part. A join learns earlier that an input has ended, so that the unmatched rows of
// the other one leave with their own partitions.
void DurableTask::describe_part(bool continues_partition) {
  Closing& closing = *closing_;
  const ClosedEpoch& epoch = closing.epoch;
  closing.has_more_parts = !closing.input.empty();
  RS_CHECK(!continues_partition || takes_parts(), "a program gets a run of one partition whole");
  if (!closing.has_more_parts) {
    closing.part = epoch;
    if (ends_before_its_job(graph_, spec()))
      closing.part.final = epoch.progress.lowest() == kEndOfTime && time_.progress().lowest() != kEndOfTime;
    return;
  }
  closing.part = {
      .epoch = epoch.epoch, .time_ns = epoch.time_ns, .progress = time_.progress(), .partial = continues_partition};
  closing.part.progress.epoch_micros = epoch.progress.epoch_micros;
  closing.part.right_caught_up_micros = epoch.right_caught_up_micros;
  const auto is_right = [this](const auto& entry) { return entry.first >= spec().right_from; };
  if (by_partition_ && epoch.progress.right == kEndOfTime && closing.part.progress.right != kEndOfTime &&
      std::ranges::none_of(closing.input, is_right))
    closing.part.progress.right = kEndOfTime;
}

// A combiner may be flushed anywhere: its receivers are DURABLE tasks, which take an epoch whole or not at all, and
// never compare it with what a DURABLE sender has sent before.
StatusOr<bool> DurableTask::run(io::Wake* wake) {
  Closing& closing = *closing_;
  if (world_.key_filters != nullptr && circuit_ == nullptr)
    router_.use_filters(world_.key_filters->published(spec(), 0));
  const StatusOr<bool> done = work_->run(closing.part, wake);
  if (circuit_ != nullptr) members_ns_ += circuit_->take_members_ns();
  if (work_->counts().retries > counters_.retries.get()) counters_.symptoms.note_retry(world_.clock->now_ns());
  counters_.retries.set(work_->counts().retries);
  counters_.unread.set(work_->counts().unread);
  if (!work_->state()) counters_.state_bytes.set(work_->held_bytes());
  if (!done.ok()) return placed(done.status(), absl::StrCat("epoch ", closing.epoch.epoch.value));
  program_works_ = !*done && !spec().fold;
  counters_.is_complete.set(work_->is_complete() ? 1 : 0);
  const bool ends_partition = *done && !closing.part.partial;
  const bool is_full = spec().fold && are_combiners_full(router_, spool_);
  if (ends_partition || is_full) flush_router(closing.epoch.epoch, id_, is_full, &closing.flushes, &router_);
  return *done;
}

// Returns false while the log is congested.
bool DurableTask::log_changes() {
  Closing& closing = *closing_;
  if (!closing.writer) closing.writer.emplace(log_.get()).begin();
  SectionWriter& writer = *closing.writer;
  const std::vector<Chunk>& changes = work_->changes();
  const bool logs = log_->keeps_records() && !(broken(Variant::kOperatorStateNotLogged) && is_operator());
  for (; logs && closing.logged < changes.size(); ++closing.logged) {
    if (is_congested(writer)) return false;
    writer.state(*changes[closing.logged].payload);
  }
  if (broken(Variant::kPositionsOutsideCommit) && !closing.has_more_parts) {  // `last` comes in a second append.
    writer.commit(EpochRecord{});
    writer.end();
    writer.begin();
  }
  return true;
}

// An operator need not be deterministic, so only an aggregate can make its final values again. A clock would have moved
// on by then, and a task that ends before its job has dropped its state.
bool DurableTask::outputs_follow_from_state() const {
  return closing_->epoch.final && spec().fold && !spec().emit_changes && work_->finals_follow_from_state() &&
         !time_.has_clock() && !ends_before_its_job(graph_, spec());
}

// Returns false while the log is congested.
StatusOr<bool> DurableTask::log_outputs() {
  Closing& closing = *closing_;
  RS_CHECK(closing.writer.has_value(), "the changes come first");
  if (!log_->keeps_records() || outputs_follow_from_state()) return true;
  if (broken(Variant::kOperatorFinalsNotLogged) && closing.epoch.final && is_operator()) return true;
  for (; closing.logged < closing.outputs.size(); ++closing.logged) {
    if (is_congested(*closing.writer)) return false;
    const auto& [out, chunk] = closing.outputs[closing.logged];
    if (broken(Variant::kQuarantineNotLogged) && router_.is_quarantine(out)) continue;
    RS_ASSIGN_OR_RETURN(whole, loaded(chunk));
    closing.writer->output(out, whole);
  }
  return true;
}

// E4: ends the one logical append.
void DurableTask::commit() {
  RS_CHECK(closing_ && closing_->writer && !commit_, "one commit at a time, of an epoch that is closed");
  const ClosedEpoch& closed = closing_->epoch;
  SectionWriter& writer = *closing_->writer;
  router_.set_clocks({});
  EpochRecord record{
      .epoch = closed.epoch,
      .final = closed.final,
      .time_ns = closed.time_ns,
      .finals = inbox_.state().finals,
      .digests = closed.digests,
      .outputs_from_state = outputs_follow_from_state(),
      .time = time_.end_epoch(closed, watermarks_after(closed.progress, closed.final), work_->oldest_open_time()),
      .is_filling = closed.is_filling,
      .lacks_input = closed.lacks_input()};
  pass_fill(closed.epoch, record.is_filling, record.lacks_input);
  RS_CHECK(record.digests.size() == record.finals.size(), "a digest for each channel (E7)");
  failpoint("durable.before-commit");
  writer.commit(record);
  if (!work_->state()) remember_digests(&writer);
  commit_ = Commit{closed.epoch, writer.end()};
  time_ns_ = closed.time_ns;
  has_committed_ = true;
  logged_bytes_ += writer.written_bytes();
  positions_.emplace_back(closed.epoch, writer.first_position());
  for (auto& [out, chunk] : closing_->outputs) outbox_.put(out, std::move(chunk));
  pass_caught_up(closed);
  TimeRecord time = std::move(record.time).value_or(TimeRecord());
  outbox_.close(closed.epoch, closed.final, closed.time_ns, std::move(time.watermarks), std::move(time.statuses));
  if (closing_->part.final && ends_before_its_job(graph_, spec())) work_ = make_work();  // Its results are logged.
  closing_.reset();
  count_own_state();
  if (graph_.has_watermarks) counters_.time.set(time_.report());
  if (is_operator()) snapshot();  // Its next epoch may change the state before this commit is durable.
  failpoint("durable.commit-appended");
}

// E7: what compares the last epochs outlives their records, which go with the acknowledgement of their outputs. An
// aggregate's snapshot holds it too.
void DurableTask::remember_digests(SectionWriter* writer) {
  writer->snapshot_begin();
  writer->snapshot(
      {.epoch = inbox_.state().last, .incarnation = self_, .inbox = inbox_.state(), .time = time_.for_snapshot()});
}

bool DurableTask::settle() {
  uint64_t durable = log_->durable_end();
  bool moved = false;
  if (snapshotting_ && durable >= snapshotting_->position) {
    failpoint("durable.snapshot-durable");
    RS_CHECK(snapshot_first_ > snapshot_position_, "a snapshot begins after the one before it");
    if (snapshot_position_ != 0) older_snapshots_.push_back(snapshot_position_);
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
    if (const Status shown = note_durable(); !shown.ok()) fail(shown);
    outbox_.release(epoch);
    if (world_.key_filters != nullptr) world_.key_filters->note_durable(spec(), epoch);
    failpoint("durable.before-ack");
    inbox_.durable(epoch);
    if (!is_operator()) snapshot();
    trim();
    moved = true;
  }
  return moved;
}

// E9: a snapshot is due when the log has grown by as much as the last one and by kSnapshotBytes or kSnapshotEpochs, or
// when the log holds up the journal. Windows and joins log every row but keep few of them for long, so they let the log
// grow twice as far. While most of the log is still live state, a snapshot would only repeat it.
void DurableTask::snapshot() {
  RS_CHECK(!closing_, "a snapshot holds whole epochs");
  if (unwritten_ || snapshotting_ || !work_->state() || inbox_.all_final()) return;
  const bool many_records = inbox_.state().last.value - snapshot_epoch_.value >= kSnapshotEpochs;
  const uint64_t usual =
      many_records ? snapshot_bytes_ : std::max(kSnapshotBytes, snapshot_bytes_) * (graph_.has_watermarks ? 2 : 1);
  const uint64_t enough = std::max(usual, log_bytes_while_spilled());
  const auto next_bytes = static_cast<uint64_t>(static_cast<double>(work_->state()->bytes()) * snapshot_share_);
  const bool has_grown = logged_bytes_ >= enough && log_->live_bytes() >= enough + snapshot_bytes_ &&
                         (many_records || log_->live_bytes() >= 2 * next_bytes);
  if (log_->keeps_records() && (has_grown || log_->wants_snapshot())) begin_snapshot(inbox_.state(), copy_of_state());
}

// A snapshot of a spilled state passes over the disk several times, so it should at least halve the log. That is the
// rule only for finite input, which bounds the log in any case.
uint64_t DurableTask::log_bytes_while_spilled() const {
  return world_.scratch == nullptr || has_endless_input(graph_) ? 0 : 2 * world_.scratch->spilled_bytes();
}

// Outside a circuit, it returns null for a state in memory, whose snapshot is quick. The copy of a spilled one shares
// its files.
std::shared_ptr<AggregateState> DurableTask::copy_of_state() {
  RS_CHECK(!closing_ && work_->state() != nullptr, "the copy is that of a state after a whole epoch");
  if (circuit_ != nullptr) return circuit_->copy_state();
  if (world_.scratch == nullptr || !world_.scratch->has_spilled_state() || has_whole_input(spec())) return nullptr;
  const std::shared_ptr<StatefulOperator> copy = make_work();
  return work_->state()->share_with(copy->state()) ? std::shared_ptr<AggregateState>(copy, copy->state()) : nullptr;
}

bool DurableTask::is_snapshot_congested() const {
  const SectionWriter& writer = unwritten_.value().writer;
  return is_congested(writer) || (circuit_ != nullptr && unwritten_->copy && writer.is_congested(kPendingCopyBytes));
}

void DurableTask::begin_snapshot(const InboxState& inbox, std::shared_ptr<AggregateState> copy) {
  RS_CHECK(!unwritten_, "the sections of two snapshots never mix");
  unwritten_.emplace(Snapshotting{SectionWriter(log_.get()), inbox, time_.for_snapshot(), std::move(copy)});
  unwritten_->writer.snapshot_begin();
  logged_bytes_ = 0;
  continue_snapshot();
}

// E9: the records of later epochs may lie between those of the snapshot.
void DurableTask::continue_snapshot() {
  RS_CHECK(unwritten_ && !snapshotting_, "one snapshot is written at a time");
  SectionWriter& writer = unwritten_->writer;
  if (is_snapshot_congested()) return;
  AggregateState* const state = unwritten_->copy ? unwritten_->copy.get() : work_->state();
  const StatusOr<bool> done = state ? put_groups(state, &writer, &unwritten_->bytes) : true;
  if (!done.ok()) return fail(done.status());
  if (unwritten_->copy) writer.end();
  if (!*done) return;
  if (broken(Variant::kSnapshotNamesLastEpoch) && !closing_) unwritten_->inbox = inbox_.state();
  const InboxState& inbox = unwritten_->inbox;
  writer.snapshot({.epoch = inbox.last, .incarnation = self_, .inbox = inbox, .time = unwritten_->time});
  snapshotting_ = Commit{inbox.last, writer.end()};
  snapshot_first_ = writer.first_position();
  snapshot_bytes_ = unwritten_->bytes;
  const AggregateState* const measured = circuit_ != nullptr ? work_->state() : state;
  if (measured != nullptr && measured->bytes() > 0)
    snapshot_share_ = std::min(1.0, static_cast<double>(snapshot_bytes_) / static_cast<double>(measured->bytes()));
  unwritten_.reset();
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
  if (work_->state() == nullptr) return log_->trim(needed);
  // The log must begin where a snapshot does, because the remaining sections of a cut one would look like damage.
  uint64_t start = 0;
  for (; !older_snapshots_.empty() && older_snapshots_.front() <= needed; older_snapshots_.pop_front())
    start = older_snapshots_.front();
  if (snapshot_position_ <= needed) start = snapshot_position_;
  if (start != 0) log_->trim(start);
}

void DurableTask::outbox_acknowledged(Epoch) { trim(); }
}  // namespace rs
