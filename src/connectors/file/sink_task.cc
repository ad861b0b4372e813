#include "connectors/file/sink_task.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/hash.h"
#include "base/variants.h"

namespace rs {
namespace {
constexpr uint64_t kSyncBytes = 256u << 20;  // the output is synced when so much is not,
constexpr int64_t kSyncNs = 500'000'000;     // or so long after it was written (the state's records wait for it)
constexpr size_t kPendingEpochs = 8;

// Of contents, origins and their order: a chunk's digest stands for its bytes.
uint64_t content_digest(const std::vector<Chunk>& chunks) {
  std::string digests;
  for (const Chunk& chunk : chunks) put_fixed<uint64_t>(&digests, chunk.digest);
  return hash64(digests);
}

uint64_t content_bytes(const std::vector<Chunk>& chunks) {
  uint64_t bytes = 0;
  for (const Chunk& chunk : chunks) bytes += chunk.bytes();
  return bytes;
}

StatusOr<std::string> placement_of(const LoggedEpoch& logged) {
  if (logged.states.empty()) return "";
  RS_ASSIGN_OR_RETURN(bytes, logged.states[0]->read());
  return *bytes;
}
}  // namespace

SinkTask::SinkTask(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world, std::function<void()> woken)
    : Task(graph, id, self, world, std::move(woken)),
      mode_(spec().sink->mode),
      writer_(*spec().sink, world.directory, world.stream_out, graph.job_id),
      packer_(*spec().sink, graph.rules(), &spool_) {}

Status SinkTask::recover(LogContents&& contents) {
  StatusOr<TaskHistory> history = read_history(std::move(contents));
  if (!history.ok()) return history.status();
  outbox_.start(Epoch(0), Epoch(0));
  if (mode_ == SinkMode::kTemporary) RS_RETURN_IF_ERROR(writer_.open_temporary(graph_.job_id));
  InboxState state;
  if (history->synced) {
    state = history->synced->inbox;
    end_ = history->synced->offset;
    counters_.tuples_out.add(history->synced->tuples);
  }
  Epoch synced = synced_ = durable_ = state.last;
  counters_.settled.set(synced.value);
  std::erase_if(history->epochs, [&](const LoggedEpoch& logged) { return logged.record.epoch <= synced; });
  if (appends() && !history->final) RS_RETURN_IF_ERROR(recover_append(&*history));
  for (LoggedEpoch& logged : history->epochs) {
    const EpochRecord& record = logged.record;
    if (lean() && !broken(Variant::kLeanStatesRecorded)) {
      recorded_.emplace(record.epoch, std::move(logged));
      continue;
    }
    state.add(record.epoch, record.finals, record.digests, graph_.window_epochs);
    durable_ = record.epoch;
    Pending pending{.record = record, .first_position = logged.position, .inbox = state};
    RS_ASSIGN_OR_RETURN(placement, placement_of(logged));
    pending.placement = std::move(placement);
    for (StoredPtr& bytes : logged.bytes) pending.chunks.push_back({.epoch = record.epoch, .stored = std::move(bytes)});
    end_ = record.offset + record.length;
    counters_.tuples_out.add(record.tuples - counters_.tuples_out.get());
    pending_.push_back(std::move(pending));
  }
  counters_.written_before.add(counters_.tuples_out.get());
  final_ = history->final;
  finished_ = history->finished;
  if (finished_ && world_.directory->stat(spec().sink->path).status().code() == absl::StatusCode::kNotFound)
    return finished_without_output(spec().sink->path);
  const Epoch durable = durable_;
  if (gains_channels(state)) RS_RETURN_IF_ERROR(sync_recorded());
  start_sink(state, durable, history->synced || !history->epochs.empty(), end_);
  return Ok();
}

// A quarantine that gains a channel may go back to an earlier epoch (E21). The record of that start replaces all
// others, so their bytes must be durable in the file first.
Status SinkTask::sync_recorded() {
  RS_CHECK(mode_ == SinkMode::kAppend, "a quarantine with a state logs its bytes");
  for (const Pending& pending : std::exchange(pending_, {})) RS_RETURN_IF_ERROR(write_epoch(pending));
  synced_ = durable_ = Epoch(0);
  finished_ = false;
  return writer_.sync();
}

// Recovery rewrites from the last synced offset and never truncates. A file that is longer than the records explain
// means that a record is gone: bytes reach it only behind their durable record (E11, E12a).
Status SinkTask::recover_append(TaskHistory* history) {
  if (!spec().sink->partitioning.empty()) {
    RS_RETURN_IF_ERROR(writer_.open_output());
    for (const LoggedEpoch& logged : history->epochs) {
      RS_ASSIGN_OR_RETURN(placement, placement_of(logged));
      RS_RETURN_IF_ERROR(writer_.partitions()->restore(placement));
    }
    return Ok();
  }
  StatusOr<uint64_t> size = writer_.output_size();
  if (!size.ok()) return size.status();
  RS_RETURN_IF_ERROR(check_length(*size));
  RS_RETURN_IF_ERROR(writer_.open_output());
  const bool lacks_beginning = end_ < packer_.empty_member().size();
  if (lacks_beginning) end_ = packer_.empty_member().size();
  uint64_t explained = end_;
  for (const LoggedEpoch& logged : history->epochs) explained = logged.record.offset + logged.record.length;
  if (*size > explained && !broken(Variant::kBadTailDropped)) {
    return make_error(
        ErrorId::kDataLoss,
        absl::StrCat(writer_.appended_path(), " has ", *size, " bytes, but the state accounts for only ", explained),
        {{"next", "restore the file that this state wrote, or start over with --fresh --overwrite"}});
  }
  if (!lacks_beginning) return Ok();
  RS_RETURN_IF_ERROR(writer_.pwrite(0, packer_.empty_member()));  // An idle job closes no epoch.
  return writer_.sync();
}

// The output must be there up to end_.
Status SinkTask::check_length(uint64_t size) const {
  if (size >= end_) return Ok();
  const std::string what = size == 0 ? " is missing or empty" : absl::StrCat(" was truncated to ", size, " bytes");
  return make_error(ErrorId::kDataLoss,
                    absl::StrCat("the output ", writer_.appended_path(), what, "; ", end_, " bytes had been written"),
                    {{"next", "restore the file that this state wrote, or start over with --fresh --overwrite"}});
}

void SinkTask::inbox_chunk(size_t in, Chunk chunk) {
  count_in(chunk);
  uint64_t bytes = chunk.bytes();
  overlay_.emplace_back(in, spool_.keep(without_keys(std::move(chunk))));
  inbox_.handled(in, bytes);
}

void SinkTask::inbox_discard() {
  counters_.discards.add(1);
  if (!broken(Variant::kFoldHalfEpoch)) overlay_.clear();
}

StatusOr<io::Wake> SinkTask::work() {
  settle_sync();
  if (recording_) RS_RETURN_IF_ERROR(record());
  RS_RETURN_IF_ERROR(write_recorded());
  while (inbox_.complete() && !recording_ && pending_.size() < kPendingEpochs) {
    RS_RETURN_IF_ERROR(close_epoch());
    RS_RETURN_IF_ERROR(write_recorded());
  }
  if (!syncing_ && sync_due()) RS_RETURN_IF_ERROR(sync_output());
  settle_sync();
  RS_RETURN_IF_ERROR(publish_parquet());
  RS_RETURN_IF_ERROR(finish());
  int64_t wake_ns = writer_.parquet_directory() != nullptr ? writer_.parquet_directory()->due_ns() : kNever;
  if (!pending_.empty() && !syncing_ && unsynced_ > 0) wake_ns = std::min(wake_ns, oldest_unsynced_ns_ + kSyncNs);
  return wake_ns == kNever ? io::Wake{} : io::Wake{io::Wake::Kind::kAt, wake_ns};
}

// If all epochs are settled already, the job may stop before the next work(), so this publishes at once.
void SinkTask::control(const Message& message) {
  if (!std::holds_alternative<Drain>(message.body)) return;
  drains_ = true;
  if (const Status published = publish_parquet(); !published.ok()) fail(published);
}

Status SinkTask::publish_parquet() {
  ParquetDirectory* const files = writer_.parquet_directory();
  if (files == nullptr || !appends()) return Ok();
  if (inbox_.all_final() || (drains_ && pending_.empty())) files->end_batch();
  RS_RETURN_IF_ERROR(files->publish_due(synced_, world_.clock->now_ns()));
  for (const std::string& warning : files->take_warnings()) world_.events->task_noted(id_, warning);
  return Ok();
}

Status SinkTask::close_epoch() {
  // The chunks of DURABLE tasks all have the same split, and a replay must give them the same order.
  if (lean() && !broken(Variant::kLeanInArrivalOrder))
    std::ranges::stable_sort(overlay_, {}, &std::pair<size_t, Chunk>::first);
  std::vector<Chunk> chunks;
  chunks.reserve(overlay_.size());
  for (auto& [in, chunk] : overlay_) chunks.push_back(std::move(chunk));
  overlay_.clear();  // before close() hands over chunks of the next epoch
  sort_by_split(&chunks);
  ClosedEpoch closed = inbox_.close();
  commit_timer_.begin(closed.epoch, closed.time_ns);
  // A sink that an update has added begins with a later epoch.
  const bool is_blank = end_ <= packer_.empty_member().size();
  const bool is_first = mode_ == SinkMode::kFinal ? closed.final : closed.epoch == Epoch(1) || (appends() && is_blank);
  RS_CHECK(spec().sink->header.empty() || !is_first || is_blank, "nothing stands before a header");
  if (is_first && !spec().sink->header.empty())  // Its origin names no task: this one's number changes with the layout.
    chunks.insert(chunks.begin(), make_chunk(closed.epoch, Origin(), PayloadKind::kLines, spec().sink->header, 0));
  for (const Chunk& chunk : chunks) counters_.tuples_out.add(chunk.tuples);
  RS_RETURN_IF_ERROR(packer_.pack_epoch(closed.epoch, is_first && !appends(), &chunks));
  if (mode_ == SinkMode::kTemporary || mode_ == SinkMode::kStream) {
    const int64_t begin_ns = world_.clock->now_ns();
    RS_RETURN_IF_ERROR(write_chunks(chunks));
    if (mode_ == SinkMode::kStream) waited_ns_ += world_.clock->now_ns() - begin_ns;
    inbox_.durable(durable_ = closed.epoch);
    return Ok();
  }
  Pending pending{.chunks = std::move(chunks), .inbox = inbox_.state()};
  pending.record = {.epoch = closed.epoch,
                    .final = closed.final,
                    .time_ns = closed.time_ns,
                    .finals = inbox_.state().finals,
                    .digests = closed.digests};
  pending.record.offset = end_;
  pending.record.length = content_bytes(pending.chunks);
  pending.record.digest = content_digest(pending.chunks);
  pending.record.tuples = counters_.tuples_out.get();
  end_ += pending.record.length;
  pending.position = UINT64_MAX;
  pending_.push_back(std::move(pending));
  if (recorded_.contains(closed.epoch)) return compare(&pending_.back());
  recording_.emplace(log_.get()).begin();
  recorded_chunks_ = 0;
  if (writer_.partitions() != nullptr) RS_RETURN_IF_ERROR(record_placement());
  return record();
}

Status SinkTask::record_placement() {
  Pending& pending = pending_.back();
  if (ParquetDirectory* files = writer_.parquet_directory())
    files->open_epoch(pending.record.epoch, world_.clock->now_ns());
  for (const Chunk& chunk : pending.chunks) {
    RS_ASSIGN_OR_RETURN(whole, loaded(chunk));
    RS_RETURN_IF_ERROR(writer_.partitions()->reserve(*whole.payload));
  }
  pending.placement = writer_.partitions()->take_placement();
  if (!pending.placement.empty()) recording_->state(pending.placement);
  return Ok();
}

Status SinkTask::write_chunks(const std::vector<Chunk>& chunks) {
  for (const Chunk& chunk : chunks) {
    RS_ASSIGN_OR_RETURN(whole, loaded(chunk));
    RS_RETURN_IF_ERROR(writer_.write(*whole.payload));
  }
  return Ok();
}

// Logs the last pending epoch, or as much of it as the log has room for. The log wakes the task for the rest.
Status SinkTask::record() {
  RS_CHECK(recording_ && !pending_.empty(), "an epoch is being recorded");
  Pending& pending = pending_.back();
  SectionWriter& writer = *recording_;
  for (; mode_ == SinkMode::kAppend && recorded_chunks_ < pending.chunks.size(); ++recorded_chunks_) {
    if (writer.is_congested(spool_.limit_bytes())) {
      writer.end();  // A SYNCED section may come next, and must not separate the parts of a long one.
      pending.first_position = writer.first_position();
      return Ok();
    }
    RS_ASSIGN_OR_RETURN(whole, loaded(pending.chunks[recorded_chunks_]));
    writer.bytes(*whole.payload);
  }
  if (mode_ == SinkMode::kFinal && pending.record.final) {
    RS_RETURN_IF_ERROR(writer_.open_temporary(graph_.job_id));
    RS_RETURN_IF_ERROR(write_chunks(pending.chunks));
    StatusOr<FinalRecord> sealed = writer_.seal_temporary(pending.record.digest);
    if (!sealed.ok()) return sealed.status();
    final_ = *std::move(sealed);
    writer.final(*final_);
  }
  RS_CHECK(mode_ != SinkMode::kFinal || pending.record.final || pending.chunks.empty(),
           "final values come with the final epoch");
  writer.commit(pending.record);
  pending.position = writer.end();
  pending.first_position = writer.first_position();
  recording_.reset();
  failpoint("sink.record-appended");
  return Ok();
}

// Lean recovery: the bytes of a recorded epoch came again. They must be the same before one of them is written.
Status SinkTask::compare(Pending* pending) {
  const LoggedEpoch& known = recorded_.at(pending->record.epoch);
  const EpochRecord& first = known.record;
  const EpochRecord& now = pending->record;
  bool same = now.offset == first.offset && now.length == first.length && now.digest == first.digest;
  if (broken(Variant::kLeanComparesFile)) {
    for (Chunk& chunk : pending->chunks) {
      RS_ASSIGN_OR_RETURN(whole, loaded(chunk));
      chunk = whole;
    }
    same = same && writer_.holds(now.offset, pending->chunks);
  }
  if (!same && !broken(Variant::kNoDigestCompare)) {
    return make_error(
        ErrorId::kNondeterminism,
        absl::StrCat("epoch ", now.epoch.value, " of ", spec().sink->path,
                     " was replayed with different content: the input changed, or a stage is not deterministic"));
  }
  RS_ASSIGN_OR_RETURN(placement, placement_of(known));
  pending->placement = std::move(placement);
  pending->first_position = pending->position = known.position;
  recorded_.erase(now.epoch);
  counters_.duplicates_rejected.add(1);
  return Ok();
}

// E12a: bytes of an epoch go to the file when its record is durable.
Status SinkTask::write_recorded() {
  for (Pending& pending : pending_) {
    bool durable = pending.position <= log_->durable_end() || broken(Variant::kFileBeforeRecord);
    if (!durable || pending.position == UINT64_MAX) break;
    if (pending.written) continue;
    pending.written = true;
    failpoint("sink.record-durable");
    if (!lean() || broken(Variant::kLeanAcksAtRecord))
      inbox_.durable(durable_ = std::max(durable_, pending.record.epoch));
    if (appends()) RS_RETURN_IF_ERROR(write_epoch(pending));
    if (unsynced_ == 0) oldest_unsynced_ns_ = world_.clock->now_ns();
    unsynced_ += pending.record.length + 1;
    pending.chunks.clear();
  }
  return Ok();
}

Status SinkTask::write_epoch(const Pending& pending) {
  PlacedWriter* const partitions = writer_.partitions();
  if (partitions != nullptr) RS_RETURN_IF_ERROR(partitions->begin(pending.placement));
  uint64_t offset = pending.record.offset;
  for (const Chunk& chunk : pending.chunks) {
    RS_ASSIGN_OR_RETURN(whole, loaded(chunk));
    RS_RETURN_IF_ERROR(writer_.pwrite(offset, *whole.payload));
    offset += chunk.bytes();
  }
  return partitions != nullptr ? partitions->flush() : Ok();
}

bool SinkTask::sync_due() const {
  if (pending_.empty() || !pending_.front().written) return false;
  size_t written = std::count_if(pending_.begin(), pending_.end(), [](const Pending& p) { return p.written; });
  bool last = pending_.back().record.final && !broken(Variant::kFinishedUnsynced);
  return unsynced_ >= kSyncBytes ||
         written >= std::max<size_t>(1, std::min<size_t>(kPendingEpochs, graph_.window_epochs) / 2) || last ||
         world_.clock->now_ns() >= oldest_unsynced_ns_ + kSyncNs;
}

// fdatasync of the output; then the state may forget the records that it covers.
Status SinkTask::sync_output() {
  failpoint("sink.before-sync");
  if (appends()) RS_RETURN_IF_ERROR(writer_.sync());
  failpoint("sink.after-sync");
  const Pending* last = nullptr;
  for (const Pending& pending : pending_) {
    if (pending.written) last = &pending;
  }
  SectionWriter writer(log_.get());
  writer.synced({last->record.offset + last->record.length, last->record.tuples, last->inbox});
  syncing_ = {last->record.epoch, writer.end()};
  unsynced_ = 0;
  return Ok();
}

void SinkTask::settle_sync() {
  if (!syncing_ || log_->durable_end() < syncing_->second) return;
  failpoint("sink.synced-durable");
  if (lean()) inbox_.durable(durable_ = std::max(durable_, syncing_->first));
  synced_ = syncing_->first;
  counters_.settled.set(synced_.value);
  while (!pending_.empty() && pending_.front().record.epoch <= syncing_->first) pending_.pop_front();
  uint64_t needed = syncing_->second;
  if (!pending_.empty()) needed = std::min(needed, pending_.front().first_position);
  for (const auto& [epoch, logged] : recorded_) needed = std::min(needed, logged.position);
  // The rename's record stays until FINISHED.
  if (mode_ != SinkMode::kFinal || !final_) log_->trim(needed);
  syncing_.reset();
}

// Without a state a job is all or nothing, in all of its files.
Status SinkTask::publish() {
  if (mode_ != SinkMode::kTemporary) return Ok();
  RS_CHECK(finished_ && final_, "the result is whole");
  return writer_.publish(*final_);
}

// Converts the rows that were appended for one Parquet file. From here on the file is published as final values are.
Status SinkTask::seal_staged_file() {
  RS_CHECK(appends() && pending_.empty() && !final_, "all rows are synced, and are converted once");
  RS_ASSIGN_OR_RETURN(size, writer_.output_size());
  RS_RETURN_IF_ERROR(check_length(size));
  RS_ASSIGN_OR_RETURN(sealed, writer_.seal_temporary(0));
  final_ = std::move(sealed);
  SectionWriter writer(log_.get());
  writer.final(*final_);
  sealed_position_ = writer.end();
  return Ok();
}

// E18: FINISHED when the final epoch is durable in the output itself.
Status SinkTask::finish() {
  if (finished_ || !inbox_.all_final()) return Ok();
  if (mode_ == SinkMode::kStream) {
    finished_ = true;
    return Ok();
  }
  if (mode_ == SinkMode::kTemporary) {
    StatusOr<FinalRecord> sealed = writer_.seal_temporary(0);
    if (!sealed.ok()) return sealed.status();
    final_ = *std::move(sealed);
    finished_ = true;
    return Ok();
  }
  bool unsynced = !pending_.empty() || syncing_;
  if (broken(Variant::kFinishedUnsynced)) unsynced = !pending_.empty() && !pending_.back().written;
  if (unsynced) return Ok();
  if (writer_.stages_one_file() && !final_) RS_RETURN_IF_ERROR(seal_staged_file());
  if (log_->durable_end() < sealed_position_) return Ok();
  if (!finishing_) {
    if (final_) RS_RETURN_IF_ERROR(writer_.publish(*final_));
    if (ParquetDirectory* files = writer_.parquet_directory()) RS_RETURN_IF_ERROR(files->publish_all(false));
    if (appends() && writer_.partitions() == nullptr && !final_) {
      StatusOr<uint64_t> size = writer_.output_size();
      RS_RETURN_IF_ERROR(size.ok() ? check_length(*size) : size.status());
    }
    SectionWriter writer(log_.get());
    writer.finished();
    finishing_ = writer.end();
  }
  finished_ = log_->durable_end() >= *finishing_;
  if (finished_) failpoint("sink.finished-durable");
  return Ok();
}
}  // namespace rs
