// S2, S4, S5: how records reach the journals.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "streams/stream.h"

namespace rs::streams {
namespace {
constexpr int kSegmentsPerRetention = 8;
}

void Stream::open_journal(uint64_t number, std::function<void(const hydfs::Opened&)> opened) {
  const hydfs::WriterOptions options{.name = data_name({identity_.id, number}, identity_.group),
                                     .file = journal_id(identity_.id, number),
                                     .writer = identity_.id,
                                     .epoch = epoch_,
                                     .owner = hydfs::kOfJob,
                                     .ensures = phase_ == Phase::kServing,
                                     .patience_ns = deps_.limits.commit_ns,
                                     .waits_for_room = false};
  writer_ = std::make_unique<hydfs::Writer>(files_.caller(), options, [] {});
  writer_journal_ = number;
  writer_open_ = false;
  writer_->open([this, opened = std::move(opened)](const StatusOr<hydfs::Opened>& result) {
    if (!result.ok()) return fail(result.status());
    writer_open_ = true;
    opened(*result);
  });
}

// The journal's file is created only when the batches before it, and so the seal, are committed.
void Stream::begin_journal() {
  journals_.emplace_back(journals_.empty() ? 1 : journals_.back().number() + 1, ledger_->end(), ledger_->end_line());
  size_ = {};
  enqueue(ledger_->checkpoint(), {});
  size_.checkpoint_bytes = std::exchange(size_.record_bytes, 0);
}

Status Stream::write(Record record, const Pieces& text) {
  const auto* lines = std::get_if<Lines>(&record);
  // A full journal that cannot be sealed takes no more lines. It still takes a shorter retention, which frees room.
  const bool needs_file = unfenced_ || (lines != nullptr && is_journal_full());
  RS_RETURN_IF_ERROR(needs_file ? files_.room_for_file() : files_.room_for_append());
  if (lines != nullptr) {
    journals_.back().add_index_rows(*lines);
    for (const auto& piece : text) journals_.back().add_text(*piece);
    if (lines->bytes > 0) newest_ns_ = lines->time_ns;
  }
  ledger_->apply(record);
  RS_CHECK(ledger_->end() == journals_.back().bounds().end, "a record's text is as long as the record says");
  enqueue(std::move(record), text);
  seal_if_due();
  return Ok();
}

void Stream::enqueue(Record record, const Pieces& text) {
  const uint64_t journal = journals_.back().number();
  if (batches_.empty() || batches_.back().sent || batches_.back().journal != journal) {
    batches_.push_back({.journal = journal});
    ++size_.appends;
  }
  Batch& batch = batches_.back();
  batch.has_changes |= !std::holds_alternative<Checkpoint>(record);
  batch.after = {ledger_->end(), ledger_->end_line(), newest_ns_, ledger_->retention()};
  batch.pieces.push_back(std::make_shared<const std::string>(encode_record(std::move(record))));
  uint64_t bytes = batch.pieces.back()->size();
  for (const auto& piece : text) {
    batch.pieces.push_back(piece);
    bytes += piece->size();
  }
  batch.bytes += bytes;
  size_.record_bytes += bytes;
}

// A journal grows to half the size of its checkpoint at least, so that many keys or large tokens are not rewritten for
// every few lines.
bool Stream::is_journal_full() const {
  const uint64_t kept_bytes = ledger_->retention().bytes;
  const bool large = size_.record_bytes >= deps_.limits.seal_bytes || size_.appends >= deps_.limits.seal_appends ||
                     (kept_bytes > 0 && journals_.back().bounds().bytes() > kept_bytes / kSegmentsPerRetention);
  return large && size_.record_bytes > size_.checkpoint_bytes / 2;
}

bool Stream::is_journal_old() const {
  const Bounds& bounds = journals_.back().bounds();
  const int64_t kept_ns = ledger_->retention().age_ns, longest_ns = deps_.limits.seal_age_ns;
  const int64_t age_ns = kept_ns > 0 ? std::min(kept_ns / kSegmentsPerRetention, longest_ns) : longest_ns;
  return bounds.bytes() > 0 && bounds.oldest_ns <= deps_.clock.wall_ns() - age_ns;
}

void Stream::seal_if_due() {
  if (!(is_journal_full() || is_journal_old()) || !files_.room_for_file().ok()) return;
  if (!broken(Variant::kStreamJournalNotSealed)) enqueue(Seal(), {});
  ledger_->advance(deps_.clock.wall_ns());
  begin_journal();
}

bool Stream::successor_exists() const {
  const Uuid id = journal_id(identity_.id, checkpointed_ + 1);
  return files_.table().find(id) != nullptr || files_.table().is_deleted(id);
}

// A checkpoint that nobody waits for is held back while a disk is full, so that reads and retention continue.
void Stream::flush() {
  if (batches_.empty() || batches_.front().sent) return;
  Batch& batch = batches_.front();
  if (batch.journal != writer_journal_) {
    if (!batch.has_changes && !files_.room_for_file().ok() && !successor_exists()) {
      unfenced_ = true;
      return;
    }
    if (broken(Variant::kStreamJournalDeletedEarly)) files_.remove(journal_id(identity_.id, checkpointed_));
    return open_journal(batch.journal, [this](const hydfs::Opened& opened) {
      if (opened.last.value > 0) return fail(absl::AbortedError("another owner has started the next journal"));
      unfenced_ = false;
    });
  }
  if (!writer_open_ || (!batch.has_changes && !files_.room_for_append().ok())) return;
  batch.sent = true;
  if (broken(Variant::kStreamAnsweredEarly)) publish(&batch);
  writer_->append(std::move(batch.pieces), "", [this](const StatusOr<hydfs::Written>& written) {
    if (!written.ok()) return fail(written.status());
    RS_CHECK(!batches_.empty() && batches_.front().sent, "one batch is in flight");
    Batch committed = std::move(batches_.front());
    batches_.pop_front();
    checkpointed_ = committed.journal;
    publish(&committed);
  });
}

void Stream::publish(Batch* batch) {
  RS_CHECK(batch->after.end >= committed_.end, "a stream only grows");
  committed_ = batch->after;
  for (Waiting& waiting : std::exchange(batch->waiting, {})) waiting.to.answer(std::move(waiting.reply));
}

void Stream::answer_when_committed(StatusOr<storage::Reply> reply, const Responder& to) {
  const auto last = std::find_if(batches_.rbegin(), batches_.rend(), [](const Batch& b) { return b.has_changes; });
  if (last == batches_.rend() || storage::is_transient(reply.status())) return to.answer(std::move(reply));
  last->waiting.push_back({to, std::move(reply)});
}

Status Stream::check_back_pressure() const {
  uint64_t uncommitted_bytes = 0;
  size_t requests = 0;
  for (const Batch& batch : batches_) {
    uncommitted_bytes += batch.has_changes ? batch.bytes : 0;
    requests += batch.waiting.size();
  }
  const uint64_t sealed_bytes = journals_.back().bounds().first - journals_.front().bounds().first;
  const Limits& limits = deps_.limits;
  if (uncommitted_bytes < limits.uncommitted_bytes && requests < limits.waiting_requests &&
      sealed_bytes < limits.sealed_bytes && journals_.size() <= limits.sealed_journals)
    return Ok();
  RS_RETURN_IF_ERROR(files_.room_for_file());
  return make_error(ErrorId::kStreamBusy, "the stream " + identity_.name + " has too much data waiting for the disks",
                    {{"name", identity_.name}});
}
}  // namespace rs::streams
