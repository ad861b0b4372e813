#include "engine/task/token_sink_task.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/rules.h"
#include "base/variants.h"
#include "engine/source/pacer.h"
#include "engine/task/lost_commits.h"
#include "engine/task/packed_output.h"

namespace rs {
namespace {
constexpr size_t kAppendsAtOnce = 8;
constexpr int64_t kRecordDelayNs = 250 * kMillisecond;
constexpr uint64_t kPartBytes = 32u << 20;  // A replay must divide an epoch in the same way, so this never changes.

// A table is created by its first append, so it gets one in the last epoch even if the job has had no results.
bool ends_table(const Graph& graph, const TaskSpec& task, const InboxState& inbox) {
  return task.sink->connector == "postgres" && graph.rules().has_final_types && !inbox.finals.empty() &&
         std::ranges::count(inbox.finals, false) == 0;
}
}  // namespace

TokenSinkTask::TokenSinkTask(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world,
                             std::function<void()> woken)
    : Task(graph, id, self, world, std::move(woken)) {
  RS_CHECK(world.sinks != nullptr && spec().sink->mode == SinkMode::kToken, "an output that keeps tokens");
  RS_CHECK(!has_quarantine() || rejects_rows(spec()), "a sink sends nothing but rejected rows");
  reached_.resize(spec().in.size());
  // Late acknowledgements would make the pacer lengthen the epochs of a batch program.
  delays_records_ = world.on_cluster && has_endless_input(graph) && epochs_ahead(graph, graph.sources[0]) == 0;
  for (const ChannelId in : spec().in)
    writes_ahead_ &= graph.tasks[graph.channels[in.value].from.value].kind != TaskKind::kTransparent;
}

// Log and output are each read after they were fenced, so one of them covers all that a predecessor acknowledged.
Status TokenSinkTask::recover(LogContents&& contents) {
  if (!sink_) {  // Only the first call brings the log's contents.
    StatusOr<TaskHistory> history = read_history(std::move(contents));
    if (!history.ok()) return history.status();
    last_.inbox.last = world_.former.last;
    if (history->synced) last_ = {history->synced->tuples, std::move(history->synced->inbox)};
    rejected_ = RejectedRows(log_.get(), std::move(history->rejected), &repair_);
    sink_ = world_.sinks->open(id_, self_, spec().sink->path, &last_token_, woken_);
    sink_ = with_packing(packing_of_sink(*spec().sink, graph_.rules()), std::move(sink_), &last_token_, &spool_);
    if (has_quarantine() || !spec().input_repair.empty()) sink_->find_all_rejected();
  }
  sink_->step();
  RS_RETURN_IF_ERROR(sink_->status());
  RS_ASSIGN_OR_RETURN(token, last_token_.empty() ? TokenRecord() : decode_token(last_token_));
  if (token.tuples < last_.tuples && sink_->keeps_tokens() && world_.sinks->may_rewind(id_)) {
    const Status loss = lost_output_error(*spec().sink, last_.tuples - token.tuples);
    RS_RETURN_IF_ERROR(accept_lost_commits(graph_, id_, id_, loss, world_.events));
    last_.tuples = token.tuples;  // The log gets this count at once, so that the next start finds no loss.
    unlogged_ = true;
    record_due_ns_ = 0;
  }
  // A quarantine may have gone back to an earlier epoch when it gained a channel (E21).
  const bool is_outdated = is_quarantine(spec()) && token.inbox.finals.size() < last_.inbox.finals.size();
  if (token.inbox.last >= last_.inbox.last && !broken(Variant::kPartsRepeated)) part_ = token.part;
  token.part = {};
  if (token.inbox.last > last_.inbox.last && !is_outdated) last_ = std::move(token);
  counters_.tuples_out.add(last_.tuples);
  counters_.written_before.add(last_.tuples);
  const Epoch committed = last_.inbox.last;
  if (has_quarantine()) {
    outbox_.start(rejected_.none_through(committed), committed);
  } else {
    outbox_.start(Epoch(0), Epoch(0));
    counters_.settled.set(committed.value);
  }
  start_sink(last_.inbox, committed, !last_.inbox.finals.empty());
  return Ok();
}

bool TokenSinkTask::finished() const {
  const bool is_committed = inbox_.all_final() && appended_.empty() && closed_.empty() && !logging_ && !unlogged_;
  return is_committed && (!has_quarantine() || outbox_.drained());
}

void TokenSinkTask::control(const Message& message) { delays_records_ &= !std::holds_alternative<Drain>(message.body); }

// An earlier release would overlook the parts in the tokens of files or of Kafka, and append those lines again.
bool TokenSinkTask::limits_appends() const {
  const bool is_stream = spec().sink->partitioning.empty() && !rejects_rows(spec());
  return sink_->most_append_bytes() != UINT64_MAX && (world_.rests || is_stream);
}

void TokenSinkTask::inbox_chunk(size_t in, Chunk chunk) {
  if (limits_appends()) channels_.push_back(in);
  count_in(chunk);
  const uint64_t bytes = chunk.bytes();
  reached_[in] = chunk.origin.split;
  overlay_.push_back(spool_.keep(without_keys(std::move(chunk))));
  inbox_.handled(in, bytes);
}

void TokenSinkTask::inbox_discard() {
  counters_.discards.add(1);
  if (broken(Variant::kFoldHalfEpoch)) return;
  overlay_.clear();
  channels_.clear();
  unwritten_bytes_.reset();
  std::fill(reached_.begin(), reached_.end(), std::nullopt);
  if (sink_) sink_->drop();
  written_tuples_ = 0;
}

StatusOr<io::Wake> TokenSinkTask::work() {
  int64_t timer_ns = kNever;
  RS_RETURN_IF_ERROR(step_sink(&timer_ns));
  const uint64_t appends_before = appends_;
  const Epoch last_before = last_.inbox.last;
  RS_RETURN_IF_ERROR(append_closed());
  RS_RETURN_IF_ERROR(write_ahead());
  while (inbox_.complete() && (overlay_.empty() || rejects_rows(spec())) && closed_.empty() &&
         appended_.size() < kAppendsAtOnce) {
    RS_RETURN_IF_ERROR(close_epoch());
    RS_RETURN_IF_ERROR(append_closed());
    RS_RETURN_IF_ERROR(write_ahead());
  }
  if (appends_ != appends_before || last_.inbox.last != last_before) {
    timer_ns = sink_->step();
    RS_RETURN_IF_ERROR(sink_->status());
  }
  timer_ns = std::min(timer_ns, log_empty_epochs());
  send_to_quarantine();
  const bool durable_at_once = logging_ && logging_->position <= log_->durable_end();  // A log that keeps nothing.
  if (durable_at_once) return io::Wake{io::Wake::Kind::kAgain};
  return timer_ns == kNever ? io::Wake{} : io::Wake{io::Wake::Kind::kAt, timer_ns};
}

Status TokenSinkTask::step_sink(int64_t* timer_ns) {
  *timer_ns = sink_->step();
  RS_RETURN_IF_ERROR(sink_->status());
  acknowledge_committed();
  return take_rejected();
}

void TokenSinkTask::commit(Epoch epoch) {
  inbox_.durable(epoch);
  if (!has_quarantine()) counters_.settled.set(std::max(counters_.settled.get(), epoch.value));
}

// A durable record of an empty epoch replaces all earlier ones, and so does a committed append.
void TokenSinkTask::acknowledge_committed() {
  const uint64_t durable = log_->durable_end();
  if (logging_ && logging_->position <= durable) {
    commit(logging_->epoch);
    trim(logging_->position);
    logging_.reset();
  }
  const uint64_t committed = sink_->committed();
  while (!appended_.empty() && appended_.front().appends <= committed) {
    if (sink_->keeps_tokens()) {
      commit(appended_.front().inbox.last);
      trim(durable + 1);
    }
    appended_.pop_front();
  }
}

void TokenSinkTask::trim(uint64_t before) {
  replaced_before_ = std::max(replaced_before_, before);
  log_->trim(std::min(before, rejected_.first_position()));
}

// A record states that all epochs up to its own are committed, so it waits for the appends before it. One record covers
// all the empty epochs that closed meanwhile. Returns when a delayed record is due, or kNever.
int64_t TokenSinkTask::log_empty_epochs() {
  if (!unlogged_) record_due_ns_.reset();
  if (!unlogged_ || logging_ || (!appended_.empty() && !broken(Variant::kEmptyLoggedEarly))) return kNever;
  if (delays_records_ && !inbox_.all_final() &&
      last_.inbox.last.value - inbox_.committed().value < graph_.window_epochs / 2) {
    if (!record_due_ns_) record_due_ns_ = world_.clock->now_ns() + kRecordDelayNs;
    if (world_.clock->now_ns() < *record_due_ns_) return *record_due_ns_;
  }
  record_due_ns_.reset();
  unlogged_ = false;
  SectionWriter writer(log_.get());
  writer.synced({.tuples = last_.tuples, .inbox = last_.inbox});
  logging_ = Logging{last_.inbox.last, broken(Variant::kEmptyNotLogged) ? log_->durable_end() : writer.end()};
  return kNever;
}

// The output has the order of the input, so a chunk is written once no channel can bring an earlier one. A sink that
// rejects rows gets an epoch only after it has closed, and one with limited appends only when it is complete.
Status TokenSinkTask::write_ahead() {
  if (limits_appends() && !rejects_rows(spec())) {
    if (!inbox_.complete()) return Ok();
    RS_ASSIGN_OR_RETURN(is_at_last_part, append_leading_parts());
    if (!is_at_last_part) return Ok();
  }
  if (overlay_.empty() || rejects_rows(spec()) || (!writes_ahead_ && !inbox_.complete()) || sink_->is_congested())
    return Ok();
  RS_CHECK(reached_.size() == inbox_.size(), "a place for each channel");
  uint64_t upto = UINT64_MAX;
  for (size_t in = 0; in < inbox_.size(); ++in)
    if (!inbox_.ended(in)) upto = std::min(upto, reached_[in] ? *reached_[in] : 0);
  sort_by_split(&overlay_);
  auto next = overlay_.begin();
  for (; next != overlay_.end() && next->origin.split <= upto && !sink_->is_congested(); ++next)
    RS_RETURN_IF_ERROR(write(*next));
  overlay_.erase(overlay_.begin(), next);
  return Ok();
}

// Decides whether the complete epoch has to be divided. If so, it sets unwritten_bytes_, fixes the order of the chunks,
// and returns how many of them the output already holds.
StatusOr<size_t> TokenSinkTask::count_present_chunks() {
  RS_CHECK(channels_.size() == overlay_.size() && closed_.empty(), "none of the epoch and all before it is written");
  if (overlay_.empty() && graph_.source.skip_missing) part_ = {};  // The rest of the epoch is gone.
  uint64_t bytes = 0, digest = 0;
  for (const Chunk& chunk : overlay_) bytes += chunk.bytes();
  const bool is_divided = part_.chunks > 0 || bytes > sink_->most_append_bytes();
  if (is_divided) sort_repeatably();
  channels_.clear();
  const size_t present = std::min<uint64_t>(part_.chunks, overlay_.size());
  for (const Chunk& chunk : std::span(overlay_).first(present)) {
    digest += chunk.digest;
    bytes -= chunk.bytes();
  }
  if (is_divided && (digest != part_.digest || present == overlay_.size()))
    return make_error(ErrorId::kNondeterminism,
                      absl::StrCat("epoch ", inbox_.open().value,
                                   " was replayed with different content after a part of it had been written"));
  unwritten_bytes_ = is_divided ? bytes : 0;
  return present;
}

Status TokenSinkTask::begin_parts() {
  RS_ASSIGN_OR_RETURN(present, count_present_chunks());
  for (const Chunk& chunk : std::span(overlay_).first(present)) written_tuples_ += chunk.tuples;
  overlay_.erase(overlay_.begin(), overlay_.begin() + static_cast<ptrdiff_t>(present));
  return Ok();
}

// The counterpart of append_leading_parts() for a sink that rejects rows, which may have to append a part again. It
// leaves the last part in `chunks`.
Status TokenSinkTask::queue_leading_parts(const InboxState& before, std::vector<WrittenChunk>* chunks) {
  RS_CHECK(part_.chunks < chunks->size(), "the last part is never present");
  auto next = chunks->begin();
  for (; next != chunks->begin() + static_cast<ptrdiff_t>(part_.chunks); ++next) {
    RS_ASSIGN_OR_RETURN(rest, rejected_.remaining(*next));
    part_tuples_ += rest.tuples;
  }
  const uint64_t part_bytes = std::min(kPartBytes, sink_->most_append_bytes());
  for (uint64_t left = unwritten_bytes_.value_or(0); left > part_bytes && next + 1 != chunks->end();) {
    Pending& pending = closed_.emplace_back(Pending{before});
    for (const uint64_t until = left - part_bytes; left > until && next + 1 != chunks->end(); ++next) {
      part_ = {part_.chunks + 1, part_.digest + next->whole.digest};
      left -= next->whole.bytes();
      pending.chunks.push_back(std::move(*next));
    }
    pending.part = part_;
  }
  chunks->erase(chunks->begin(), next);
  return Ok();
}

// E12: of an epoch that is too large for one append, this appends all but the last part, and then returns true. Each
// token says how far the output has come. The last part remains in overlay_, and commits the epoch as usual.
StatusOr<bool> TokenSinkTask::append_leading_parts() {
  if (!unwritten_bytes_) RS_RETURN_IF_ERROR(begin_parts());
  const uint64_t part_bytes = std::min(kPartBytes, sink_->most_append_bytes());
  RS_CHECK(part_bytes > 0 && inbox_.complete(), "only a complete epoch is divided");
  for (uint64_t& left = *unwritten_bytes_; left > part_bytes && overlay_.size() > 1;) {
    if (sink_->is_congested()) return false;
    auto next = overlay_.begin();
    for (const uint64_t until = left - part_bytes; left > until && next + 1 != overlay_.end(); ++next) {
      RS_RETURN_IF_ERROR(write(*next));
      part_ = {part_.chunks + 1, part_.digest + next->digest};
      RS_CHECK(left >= next->bytes(), "each unwritten chunk has been counted");
      left -= next->bytes();
    }
    overlay_.erase(overlay_.begin(), next);
    sink_->append(encode_token({last_.tuples, last_.inbox, part_}), {});
    ++appends_;
  }
  return true;
}

// Puts the chunks in an order that does not depend on how the channels took turns.
void TokenSinkTask::sort_repeatably() {
  RS_CHECK(written_tuples_ == 0, "the order is fixed before any chunk is written");
  std::vector<size_t> order(overlay_.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, {}, [this](size_t i) {
    return std::tuple(overlay_[i].origin.split, overlay_[i].origin.task, channels_[i]);
  });
  std::vector<Chunk> sorted;
  sorted.reserve(order.size());
  for (const size_t i : order) sorted.push_back(std::move(overlay_[i]));
  overlay_ = std::move(sorted);
}

Status TokenSinkTask::write(const Chunk& chunk) {
  written_tuples_ += chunk.tuples;
  const bool has_log = graph_.sink_keeps_logs && chunk.place;
  sink_->set_log(chunk.partition ? chunk.partition->name : has_log ? chunk.place->input : std::string_view());
  if (chunk.stored) return sink_->write_stored(chunk.stored);
  if (chunk.bytes() > 0) sink_->write({chunk.payload});
  return Ok();
}

Status TokenSinkTask::close_epoch() {
  RS_CHECK(overlay_.empty() || rejects_rows(spec()), "the epoch has been written");
  std::fill(reached_.begin(), reached_.end(), std::nullopt);
  if (limits_appends() && rejects_rows(spec())) RS_RETURN_IF_ERROR(count_present_chunks().status());
  sort_by_split(&overlay_);
  std::vector<WrittenChunk> chunks = number_copies(std::exchange(overlay_, {}));  // close() brings the next epoch's.
  rejected_.keep_only(inbox_.open(), chunks);
  if (rejects_rows(spec()) && (part_.chunks > 0 || unwritten_bytes_.value_or(0) > 0))
    RS_RETURN_IF_ERROR(queue_leading_parts(inbox_.state(), &chunks));
  part_ = {};
  unwritten_bytes_.reset();
  const ClosedEpoch closed = inbox_.close();
  commit_timer_.begin(closed.epoch, closed.time_ns);
  const int64_t watermark = closed.status.lowest_ceiling().value_or(closed.progress.left);
  closed_.push_back({inbox_.state(), closed.final ? kNoWatermark : watermark, std::move(chunks)});
  if (closed.status.lowest_ceiling())
    closed_.back().has_open_windows = std::ranges::any_of(closed.status.partitions, &PartitionStatus::keeps_ceiling);
  return Ok();
}

// E21: an epoch is appended without its rejected rows only when a replay would omit them too.
Status TokenSinkTask::append_closed() {
  for (; !closed_.empty() && rejected_.is_durable(); closed_.pop_front()) {
    Pending& epoch = closed_.front();
    epoch.pieces.clear();
    for (size_t i = 0; i < epoch.chunks.size(); ++i) {
      RS_ASSIGN_OR_RETURN(rest, rejected_.remaining(epoch.chunks[i]));
      if (rest.bytes() != epoch.chunks[i].whole.bytes()) failpoint("sink.rejected-logged");
      if (rest.bytes() == 0) continue;
      epoch.pieces.push_back(i);
      RS_RETURN_IF_ERROR(write(rest));
    }
    // The last part is always appended, or the output's token would describe a part of an epoch that is complete.
    const bool is_empty = written_tuples_ == 0 && (epoch.part.chunks > 0 || part_tuples_ == 0) &&
                          !(last_.tuples == 0 && ends_table(graph_, spec(), epoch.inbox));
    unlogged_ = is_empty || !sink_->keeps_tokens();  // Otherwise this append also commits the empty epochs before it.
    epoch.tuples_before = last_.tuples;
    epoch.part_tuples = part_tuples_;
    part_tuples_ += std::exchange(written_tuples_, 0);
    const bool is_last_part = epoch.part.chunks == 0;
    last_ = {last_.tuples + (is_last_part ? std::exchange(part_tuples_, 0) : 0), epoch.inbox};
    counters_.tuples_out.set(last_.tuples);
    if (!is_empty && epoch.watermark != kNoWatermark) sink_->set_watermark(epoch.watermark);
    if (!is_empty)
      sink_->append(broken(Variant::kAppendWithoutToken) ? "" : encode_token({last_.tuples, last_.inbox, epoch.part}),
                    {});
    if (is_last_part) sink_->report_results(epoch.watermark, epoch.has_open_windows);
    if (is_empty) continue;
    epoch.appends = ++appends_;
    appended_.push_back(std::move(epoch));
  }
  return Ok();
}

// Logs the rows that the sink has found, and queues all epochs that are not committed again.
Status TokenSinkTask::take_rejected() {
  const std::vector<RejectedRow> rows = sink_->take_rejected();
  if (rows.empty()) return Ok();
  std::map<Epoch, std::vector<RejectedRecord::Row>> by_epoch;
  for (const RejectedRow& row : rows) {
    const Pending& epoch = appended_.at(row.append);
    RS_ASSIGN_OR_RETURN(found, rejected_.locate(graph_, epoch.chunks[epoch.pieces.at(row.piece)], row));
    const bool is_repairable = !spec().input_repair.empty() && !found.was_repaired;
    if (!is_repairable && !has_quarantine()) return rejection_error(graph_, found, row.why);
    if (!is_repairable) found.row.text = quarantine_text(found, row.why, sink_->key());
    if (!is_repairable) counters_.quarantined_rows.add(1);
    by_epoch[epoch.chunks.front().whole.epoch].push_back(std::move(found.row));
  }
  for (auto& [epoch, found] : by_epoch) rejected_.add(epoch, std::move(found));
  if (std::exchange(unlogged_, false)) closed_.push_front({last_.inbox});
  last_.tuples = appended_.front().tuples_before;
  part_tuples_ = appended_.front().part_tuples;
  counters_.tuples_out.set(last_.tuples);
  appends_ = sink_->committed();
  for (; !appended_.empty(); appended_.pop_back()) closed_.push_front(std::move(appended_.back()));
  return Ok();
}

// The quarantine gets each epoch after its commit, because a replay before that may reject further rows.
void TokenSinkTask::send_to_quarantine() {
  if (!has_quarantine() || !outbox_.ready()) return;
  const Epoch final = inbox_.all_final() ? inbox_.state().last : Epoch(0);
  for (Epoch epoch = outbox_.newest().next(); epoch <= inbox_.committed() && outbox_.may_open(epoch);
       epoch = epoch.next()) {
    for (Chunk& chunk : rejected_.for_quarantine(epoch, id_)) {
      failpoint("sink.rejected-committed");
      counters_.outputs[0].tuples.add(chunk.tuples);
      counters_.outputs[0].bytes.add(chunk.bytes());
      outbox_.put(0, std::move(chunk));
    }
    outbox_.close(epoch, epoch == final, 0);
    outbox_.release(epoch);
  }
  if (final.value != 0 && final <= outbox_.base()) outbox_.ended(final);
}

void TokenSinkTask::outbox_base(Epoch base) {
  if (!has_quarantine()) return;
  outbox_acknowledged(base);
  send_to_quarantine();
}

void TokenSinkTask::outbox_acknowledged(Epoch epoch) {
  rejected_.forget_through(epoch);
  trim(replaced_before_);
}
}  // namespace rs
