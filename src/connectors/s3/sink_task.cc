#include "connectors/s3/sink_task.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/hash.h"
#include "base/variants.h"

namespace rs::s3 {
namespace {
constexpr size_t kMaxHeldEpochs = 250'000;  // Bounds the log of a job that has many epochs and little output.
constexpr uint64_t kEpochsPerTrim = 64;     // While the job has no output.

uint64_t chained(uint64_t digest, uint64_t next) {
  std::string bytes;
  put_fixed(&bytes, next);
  return hash64(bytes, digest);
}
}  // namespace

ObjectSinkTask::ObjectSinkTask(const Graph& graph, TaskId id, const TaskWorld& world,
                               const ExternalSinkContext& context)
    : Task(graph, id, Incarnation(context.incarnation), world, context.woken),
      rolling_(rolling_of(context.end.settings)),
      format_(format_of(context)),
      client_(context.access, context.end.url, Backoff(world.clock, context.waits), context.woken) {}

// Bytes that a predecessor has logged are of unknown age, so they are sealed at once.
Status ObjectSinkTask::recover(LogContents&& contents) {
  RS_ASSIGN_OR_RETURN(history, read_history(std::move(contents)));
  complete_ = history.synced.value_or(SyncedRecord{.inbox = {.last = world_.former.last}});
  InboxState state = complete_.inbox;
  for (LoggedEpoch& logged : history.epochs) {
    const EpochRecord& record = logged.record;
    if (record.epoch <= complete_.inbox.last) continue;
    if (record.epoch != state.last.next())
      return make_error(ErrorId::kStateDamaged, "an epoch is missing from the log of " + spec().name);
    state.add(record.epoch, record.finals, record.digests, graph_.window_epochs);
    unsealed_bytes_ += record.length;
    held_.push_back({record, std::move(logged.bytes), logged.position, 0});
  }
  if (history.seal && history.seal->last > complete_.inbox.last) RS_RETURN_IF_ERROR(restore_seal(*history.seal));
  if (unsealed_bytes_ > 0) seal_at_ns_ = world_.clock->now_ns();
  const uint64_t tuples = held_.empty() ? complete_.tuples : held_.back().record.tuples;
  counters_.tuples_out.add(tuples);
  counters_.written_before.add(tuples);
  counters_.settled.set(complete_.inbox.last.value);
  acknowledged_ = state.last;
  outbox_.start(Epoch(0), Epoch(0));
  start_sink(std::move(state), acknowledged_, true);
  return Ok();
}

Status ObjectSinkTask::restore_seal(const SealRecord& record) {
  while (!held_.empty() && held_.front().record.epoch < record.first && held_.front().chunks.empty()) pass_front();
  if (held_.empty() || held_.front().record.epoch != record.first || held_.front().chunks.empty() ||
      record.object_bytes == 0 || record.sequence != complete_.offset || digest_through(record.last) != record.digest)
    return make_error(ErrorId::kStateDamaged, "the log of " + spec().name + " lacks the lines of a sealed object");
  for (const Held& held : held_)
    if (held.record.epoch <= record.last) unsealed_bytes_ -= held.record.length;
  seal_ = Seal{record};
  return Ok();
}

void ObjectSinkTask::control(const Message& message) { drains_ |= std::holds_alternative<Drain>(message.body); }

void ObjectSinkTask::inbox_chunk(size_t in, Chunk chunk) {
  count_in(chunk);
  const uint64_t bytes = chunk.bytes();
  overlay_.push_back(spool_.keep(without_keys(std::move(chunk))));
  inbox_.handled(in, bytes);
}

void ObjectSinkTask::inbox_discard() {
  counters_.discards.add(1);
  overlay_.clear();
}

bool ObjectSinkTask::finished() const {
  if (broken(Variant::kS3SettledEarly)) return inbox_.all_final() && acknowledged_ == inbox_.state().last;
  return inbox_.all_final() && held_.empty() && !complete_position_;
}

StatusOr<io::Wake> ObjectSinkTask::work() {
  if (recording_) RS_RETURN_IF_ERROR(record_epoch());
  while (may_close_epoch()) {
    close_epoch();
    RS_RETURN_IF_ERROR(record_epoch());
  }
  acknowledge_durable();
  while (!seal_ && !held_.empty() && held_.front().chunks.empty() && held_.front().record.epoch <= acknowledged_)
    pass_front();
  if (is_seal_due()) seal();
  RS_ASSIGN_OR_RETURN(again, upload());
  record_progress();
  const int64_t now_ns = world_.clock->now_ns();
  if (again || may_close_epoch() || is_seal_due()) return io::Wake{io::Wake::Kind::kAgain};
  const bool awaits_age = !seal_ && seal_at_ns_ != kNever && seal_at_ns_ > now_ns;
  return awaits_age ? io::Wake{io::Wake::Kind::kAt, seal_at_ns_} : io::Wake{};
}

// While a seal is being uploaded, the next one may fill up. Then the senders have to wait.
bool ObjectSinkTask::is_full() const { return unsealed_bytes_ >= rolling_.bytes || held_.size() >= kMaxHeldEpochs; }

void ObjectSinkTask::close_epoch() {
  RS_CHECK(inbox_.state().last.value == complete_.inbox.last.value + held_.size(),
           "each closed epoch is held or passed");
  std::vector<Chunk> chunks = std::exchange(overlay_, {});  // close() may hand over chunks of the next epoch.
  sort_by_split(&chunks);
  const ClosedEpoch closed = inbox_.close();
  commit_timer_.begin(closed.epoch, closed.time_ns);
  Held& held = held_.emplace_back();
  held.record = {.epoch = closed.epoch,
                 .final = closed.final,
                 .time_ns = closed.time_ns,
                 .finals = inbox_.state().finals,
                 .digests = closed.digests};
  for (const Chunk& chunk : chunks) {
    counters_.tuples_out.add(chunk.tuples);
    if (chunk.bytes() == 0) continue;
    held.record.length += chunk.bytes();
    held.record.digest = chained(held.record.digest, chunk.digest);
    held.chunks.push_back(chunk.stored ? chunk.stored : std::make_shared<BytesInMemory>(chunk.payload));
  }
  held.record.tuples = counters_.tuples_out.get();
  if (unsealed_bytes_ == 0 && held.record.length > 0) seal_at_ns_ = world_.clock->now_ns() + rolling_.age_ns;
  unsealed_bytes_ += held.record.length;
  recording_.emplace(log_.get()).begin();
  recorded_chunks_ = 0;
}

// Logs the last epoch, or as much of it as the log has room for. The log wakes the task for the rest.
Status ObjectSinkTask::record_epoch() {
  RS_CHECK(recording_ && !held_.empty(), "an epoch is being recorded");
  Held& held = held_.back();
  for (; log_->keeps_records() && recorded_chunks_ < held.chunks.size(); ++recorded_chunks_) {
    if (recording_->is_congested(spool_.limit_bytes())) {
      recording_->end();  // Another section may come next, and must not separate the parts of a long one.
      held.first_position = recording_->first_position();
      return Ok();
    }
    RS_ASSIGN_OR_RETURN(bytes, held.chunks[recorded_chunks_]->read());
    recording_->bytes(*bytes);
  }
  recording_->commit(held.record);
  held.position = recording_->end();
  held.first_position = recording_->first_position();
  recording_.reset();
  return Ok();
}

void ObjectSinkTask::acknowledge_durable() {
  RS_CHECK(acknowledged_ >= complete_.inbox.last, "an epoch is acknowledged before it counts as uploaded");
  const uint64_t durable = broken(Variant::kS3AckBeforeLog) ? UINT64_MAX - 1 : log_->durable_end();
  const Epoch before = acknowledged_;
  for (size_t i = acknowledged_.value - complete_.inbox.last.value; i < held_.size() && held_[i].position <= durable;
       ++i)
    acknowledged_ = held_[i].record.epoch;
  if (acknowledged_ > before) inbox_.durable(acknowledged_);
}

// The empty epochs before the first bytes are passed first, which the log's next wake-up allows.
bool ObjectSinkTask::is_seal_due() const {
  if (seal_ || recording_ || unsealed_bytes_ == 0 || held_.front().chunks.empty()) return false;
  return drains_ || inbox_.all_final() || is_full() || world_.clock->now_ns() >= seal_at_ns_;
}

uint64_t ObjectSinkTask::digest_through(Epoch last) const {
  uint64_t digest = 0;
  for (size_t i = 0; i < held_.size() && held_[i].record.epoch <= last; ++i)
    digest = chained(digest, held_[i].record.digest);
  return digest;
}

// The bytes are divided evenly, so that a seal does not end with a tiny object.
void ObjectSinkTask::seal() {
  RS_CHECK(!seal_ && !uploader_ && unsealed_bytes_ > 0, "one seal with lines is open at a time");
  RS_CHECK(held_.back().position != UINT64_MAX, "a seal follows its epochs in the log");
  const uint64_t objects = std::max<uint64_t>(1, (unsealed_bytes_ + rolling_.bytes / 2) / rolling_.bytes);
  const Epoch last = held_.back().record.epoch;
  seal_ = Seal{{.first = held_.front().record.epoch,
                .last = last,
                .sequence = complete_.offset,
                .object_bytes = (unsealed_bytes_ + objects - 1) / objects,
                .digest = digest_through(last)}};
  unsealed_bytes_ = 0;
  seal_at_ns_ = kNever;
  SectionWriter writer(log_.get());
  if (!broken(Variant::kS3SealNotLogged)) writer.seal(seal_->record);
  seal_->position = std::max(writer.end(), held_.back().position);
}

// Returns true if the task should take another step at once.
StatusOr<bool> ObjectSinkTask::upload() {
  if (!seal_ || (log_->durable_end() < seal_->position && !broken(Variant::kS3UploadBeforeSeal))) return false;
  const Epoch last = seal_->record.last;
  if (!uploader_) {
    failpoint("s3.seal-durable");
    std::deque<StoredPtr> chunks;
    for (size_t i = 0; i < held_.size() && held_[i].record.epoch <= last; ++i)
      std::ranges::move(held_[i].chunks, std::back_inserter(chunks));
    uploader_.emplace(&client_, &format_, seal_->record, std::move(chunks));
  }
  RS_ASSIGN_OR_RETURN(progress, uploader_->step());
  acknowledge_durable();
  if (progress != Uploader::Progress::kDone || acknowledged_ < last) return progress == Uploader::Progress::kAgain;
  failpoint("s3.uploaded");
  RS_CHECK(uploader_->next_sequence() > complete_.offset, "no later object gets the name of an uploaded one");
  complete_.offset = uploader_->next_sequence();
  while (complete_.inbox.last < last) pass_front();
  passed_epochs_ = kEpochsPerTrim;  // Completion is logged at once, and before the next seal.
  uploader_.reset();
  seal_.reset();
  return true;
}

// The oldest epoch is in the bucket, or has no output.
void ObjectSinkTask::pass_front() {
  const EpochRecord& record = held_.front().record;
  RS_CHECK(record.epoch == complete_.inbox.last.next(), "epochs are passed in order");
  complete_.inbox.add(record.epoch, record.finals, record.digests, graph_.window_epochs);
  complete_.tuples = record.tuples;
  held_.pop_front();
  ++passed_epochs_;
}

void ObjectSinkTask::record_progress() {
  if (passed_epochs_ >= kEpochsPerTrim) {
    SectionWriter writer(log_.get());
    writer.synced(complete_);
    complete_position_ = writer.end();
    // The epochs that are passed from now on are not in this record, so their own records must stay.
    trim_position_ = held_.empty() ? *complete_position_ : held_.front().first_position;
    passed_epochs_ = 0;
  }
  if (complete_position_ && *complete_position_ <= log_->durable_end()) {
    RS_CHECK(held_.empty() || trim_position_ <= held_.front().first_position, "epochs stay until they are uploaded");
    log_->trim(trim_position_);
    complete_position_.reset();
  }
  if (!complete_position_) counters_.settled.set(complete_.inbox.last.value);
  if (broken(Variant::kS3SettledEarly)) counters_.settled.set(acknowledged_.value);
}
}  // namespace rs::s3
