// The pacer's side of a source task, and the link between pacer and sources.
#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/time.h"
#include "base/variants.h"
#include "engine/source/source_task.h"
#include "engine/spill/scratch.h"
#include "engine/task/key_filter.h"
#include "format/text/scan.h"

namespace rs {
namespace {
constexpr uint64_t kDealtAhead = 2;  // splits that a source has, with the one it works on
constexpr uint64_t kReadAhead = 64;  // The same for the short splits that a rate makes.
constexpr Epoch kForever{UINT64_MAX / 2};

// Under a memory limit, the pacer's own combiner decides when an epoch ends (spill/budget.h). No other source may
// therefore take much more of the epoch than the pacer does.
bool is_ahead_of_pacer(const Pacer& pacer, size_t source) {
  const Pacer::Plan* const plan = pacer.plan(pacer.open());
  return plan != nullptr && plan->shares[source].splits.size() >= plan->shares[0].splits.size() + kDealtAhead;
}
}  // namespace

void SourceTask::wake_by(io::Wake* wake, int64_t at_ns) {
  if (wake->kind == io::Wake::Kind::kAgain || at_ns == kNever) return;
  if (wake->kind == io::Wake::Kind::kAt) at_ns = std::min(at_ns, wake->at_ns);
  *wake = {io::Wake::Kind::kAt, at_ns};
}

Status SourceTask::pace(io::Wake* wake) {
  const int64_t now = world_.clock->now_ns();
  const bool takes_input = (!drain_ || pacer_->is_within_batch()) && !pacer_->input_done();
  if (takes_input || source_->is_acknowledging()) {
    RS_ASSIGN_OR_RETURN(next_ns, source_->discover());
    wake_by(wake, next_ns);
  }
  if (takes_input) {
    RS_RETURN_IF_ERROR(live_ ? take_lines(now, wake) : deal(now));
    pacer_->set_within_batch(source_->is_within_batch());
    note_fill(pacer_->open());
    if ((source_->has_moved() || needs_epoch(pacer_->open())) && !pacer_->input_done()) pacer_->open_now(now);
    tick(now, wake);
  }
  close_if_due(now, live_ ? live_->waits() : source_->is_caught_up(), wake);
  const IntakeLimit limit = live_ ? live_->limit() : source_->is_caught_up() ? IntakeLimit::kInput : IntakeLimit::kNone;
  report_symptoms(limit, now);
  return Ok();
}

// Each incarnation finds out anew, and then needs an epoch to say so (V3).
void SourceTask::note_fill(Epoch open) {
  health_ ? observe_inputs(open) : observe_outage(open);
  for (size_t input = 0; reports_caught_up_ && input < graph_.inputs(); ++input)
    if (source_->is_current(input)) current_inputs_[open] |= uint64_t{1} << input;
  if (filled_in_ || !source_->is_filled()) return;
  filled_in_ = open;
  outbox_.note_filled(open);
}

// The pacer speaks for the sources to which it deals.
void SourceTask::report_caught_up(const SourceRecord& record) {
  if (!reports_caught_up_) return;
  const auto noted = current_inputs_.extract(record.epoch);
  const uint64_t current = !is_pacer() && !traits_.partitioned ? UINT64_MAX : noted ? noted.mapped() : 0;
  for (size_t input = 0; input < graph_.inputs(); ++input)
    if ((current >> input & 1) != 0) caught_up_micros_[input] = record.time_ns / 1000;
  std::vector<int64_t> micros;
  for (const OutputSpec& output : spec().outputs) micros.push_back(caught_up_micros_[output.input]);
  outbox_.note_caught_up(record.epoch, std::move(micros));
}

void SourceTask::report_symptoms(IntakeLimit limit, int64_t now_ns) {
  counters_.symptoms.set_intake({.limit = drain_ || pacer_->input_done() ? IntakeLimit::kNone : limit,
                                 .splits = pacer_->splits_dealt(),
                                 .oldest_epoch_ns = pacer_->oldest_epoch_ns(),
                                 .rate_limit = graph_.policy.rate},
                                now_ns);
}

void SourceTask::close_if_due(int64_t now_ns, bool live, io::Wake* wake) {
  const bool due =
      pacer_->due(now_ns, live, true) || (drain_ && pacer_->plan(pacer_->open()) && !pacer_->is_within_batch());
  if (due && !recording_ && !closing_ && outbox_.may_open(pacer_->open())) {
    close_epoch();
    record_closed_epoch();
    wake->kind = io::Wake::Kind::kAgain;
  } else if (const int64_t at = pacer_->due_at(live); at != 0 && !due) {
    wake_by(wake, at);
  }
}

// Offers a split to each source task that has room for one, until none takes any.
Status SourceTask::deal(int64_t now_ns) {
  if (!outbox_.may_open(pacer_->open())) return Ok();
  Demand demand = new_demand();
  const Scratch* const scratch = world_.scratch;
  const bool keeps_step =
      scratch != nullptr && scratch->process_bytes() > 0 && !scratch->has_default_limit() && !time_.has_clocks();
  for (bool dealt = true; dealt;) {
    dealt = false;
    const size_t first = next_reader_;
    for (size_t turn = 0; turn < peers_.size(); ++turn) {
      const size_t s = (first + turn) % peers_.size();
      const Peer& peer = peers_[s];
      if (peer.outstanding >= kDealtAhead || (s > 0 && peer.connection == 0)) continue;
      if (keeps_step && is_ahead_of_pacer(*pacer_, s)) continue;
      if (drain_ && !pacer_->is_within_batch()) return Ok();
      demand.bytes = pacer_->room(s, now_ns, source_->is_caught_up());
      demand.reader = s;
      if (demand.bytes == 0 || !skew_.may_read(s)) continue;
      RS_ASSIGN_OR_RETURN(offer, source_->poll(demand));
      dealt |= skew_.set_starved(s, offer.kind != Offer::Kind::kSplit);
      RS_CHECK(offer.kind != Offer::Kind::kRetry, "a source whose splits are dealt wakes its task");
      if (offer.kind == Offer::Kind::kEnd) pacer_->end_input();
      if (offer.kind != Offer::Kind::kSplit) continue;
      const size_t reader = keeps_step ? s : choose_reader(s, offer.file);
      hand_out(reader, {pacer_->open(), pacer_->add(reader, offer, now_ns)});
      pacer_->set_within_batch(source_->is_within_batch());
      dealt = true;
      // A join publishes its keys in the epoch in which its input ends, and the next input profits only from then on.
      if (world_.key_filters != nullptr && source_->is_input_done(input_of_file(offer.file))) pacer_->close_soon();
      if (source_->is_caught_up()) next_reader_ = s + 1;
    }
  }
  return Ok();
}

// A split goes to the least busy source on a node that stores it, unless all of those have a long queue (H20).
size_t SourceTask::choose_reader(size_t asking, uint32_t file) const {
  RS_CHECK(asking < peers_.size(), "a source task of this job has room for the split");
  const auto stores = [&](size_t source) { return world_.stores_file(peers_[source].task, file); };
  if (!world_.stores_file || time_.has_clocks() || stores(asking)) return asking;
  size_t reader = asking;
  uint64_t shortest = 2 * kDealtAhead;
  for (size_t s = 0; s < peers_.size(); ++s) {
    const Peer& peer = peers_[s];
    if (peer.outstanding >= shortest || (s > 0 && peer.connection == 0) || pacer_->is_retired(s) || !stores(s))
      continue;
    reader = s;
    shortest = peer.outstanding;
  }
  return reader;
}

// Processes the next lines of a sequential source, unless the receivers or the open epoch are full.
Status SourceTask::take_lines(int64_t now_ns, io::Wake* wake) {
  if (outbox_.congested() || !outbox_.may_open(pacer_->open()) || pacer_->due(now_ns, live_->waits(), false))
    return Ok();
  if (std::ranges::any_of(peers_, [](const Peer& peer) { return peer.outstanding >= kReadAhead; })) return Ok();
  RS_ASSIGN_OR_RETURN(piece, live_->next(now_ns, new_demand()));
  if (piece.offer.kind == Offer::Kind::kRetry) wake_by(wake, piece.wake_ns);
  if (piece.offer.kind == Offer::Kind::kEnd) pacer_->end_input();
  if (piece.offer.kind != Offer::Kind::kSplit) return Ok();
  wake->kind = io::Wake::Kind::kAgain;
  return take_split(piece.offer, now_ns);
}

Status SourceTask::take_split(const Offer& offer, int64_t now_ns) {
  const Epoch epoch = pacer_->open();
  const size_t reader = time_.reader_of(offer.file);
  const Split split = pacer_->add(reader, offer, now_ns);
  if (reader != 0) {
    hand_out(reader, {epoch, split});
    return Ok();
  }
  if (lanes_.has_second_lane() && lanes_.is_large(split) && graph_.policy.rate == 0 && !offer.last &&
      !time_.pins_files() && has_plain_text(split))
    return take_pair(split, offer, now_ns);
  RS_RETURN_IF_ERROR(process(epoch, split, offer));
  if (const std::optional<ReadProgress> progress = time_.end_split(split)) skew_.report(0, *progress);
  return Ok();
}

Demand SourceTask::new_demand() const {
  Demand demand{.epoch = pacer_ ? pacer_->open() : reading_epoch()};
  if (!time_.has_clocks()) return demand;
  demand.watermark_of = [this](uint32_t input, uint64_t partition) {
    return time_.pins_files() ? skew_.watermark_of(partition) : time_.watermark_of(input, partition);
  };
  return demand;
}

// A source that is not connected gets the split when it says hello.
void SourceTask::hand_out(size_t reader, const Dealt& dealt) {
  Peer& peer = peers_[reader];
  ++peer.outstanding;
  if (reader == 0)
    queue_.push_back(dealt);
  else if (peer.connection != 0)
    send(peer.task, peer.incarnation, kPacerLink, peer.connection, PacerDeal{dealt.epoch, dealt.split});
}

// Returns false until a source that resends its input has passed all that is recorded.
StatusOr<bool> SourceTask::take_resent(io::Wake* wake) {
  if (!live_ || !traits_.resends) return true;
  RS_ASSIGN_OR_RETURN(piece, live_->skip_recorded(world_.clock->now_ns()));
  if (piece.offer.kind == Offer::Kind::kRetry) wake_by(wake, piece.wake_ns);
  if (piece.offer.kind == Offer::Kind::kSplit) wake->kind = io::Wake::Kind::kAgain;
  return piece.offer.kind == Offer::Kind::kEnd;
}

// The log counts most of what comes again, and all of it where nothing has to come again.
void SourceTask::count_resent(std::string_view lines) {
  resent_tuples_ += count_newlines(lines);
  resent_bytes_ += lines.size();
  const uint64_t tuples = std::max(resent_tuples_, tuples_ended_) - tuples_ended_;
  const uint64_t bytes = std::max(resent_bytes_, bytes_ended_) - bytes_ended_;
  count_earlier(tuples, bytes);
}

void SourceTask::close_epoch() {
  RS_CHECK(!recording_ && !closing_, "one record at a time");
  // With clocks each file has its own reader, so the number of splits does not show which readers will get none.
  const size_t splits_left = time_.has_clocks() || traits_.partitioned ? SIZE_MAX : source_->splits_left(peers_.size());
  schedule_.rests_until_ns = 0;
  closing_ = {pacer_->close(world_.clock->wall_ns(), splits_left), time_.done_inputs()};
  closing_->record.position = source_->position();
  if (health_) lacking_inputs_[closing_->record.epoch] = health_->close_epoch();
  if (world_.key_filters != nullptr)
    world_.key_filters->note_ended_inputs(closing_->done_inputs, closing_->record.epoch);
}

// The pacer's record of an epoch is durable before another source records it (E1). If it holds clocks (T6) or key
// filters, it waits for the pacer's own splits of that epoch. Returns true if it has been written.
bool SourceTask::record_closed_epoch() {
  if (!closing_) return false;
  if ((time_.has_clocks() || logs_filters()) && !queue_.empty() && queue_.front().epoch <= closing_->record.epoch)
    return false;
  failpoint("source.before-record");
  write_record(std::move(closing_->record), closing_->done_inputs);
  closing_.reset();
  failpoint("source.record-appended");
  settle();
  return true;
}

void SourceTask::tell_peers() {
  for (size_t s = 1; s < peers_.size(); ++s) {
    Peer& peer = peers_[s];
    while (peer.connection != 0) {
      const Pacer::Plan* plan = pacer_->plan(peer.told.next());
      if (!plan || !plan->durable) break;
      peer.told = peer.told.next();
      send(peer.task, peer.incarnation, kPacerLink, peer.connection,
           PacerClose{peer.told, plan->time_ns, plan->shares[s].splits.size(), plan->shares[s].final,
                      done_inputs_of(recorded_.at(peer.told).record)});
    }
  }
}

SourceTask::Peer* SourceTask::peer_of(TaskId task) {
  auto it = std::find_if(peers_.begin(), peers_.end(), [&](const Peer& peer) { return peer.task == task; });
  return it == peers_.end() ? nullptr : &*it;
}

void SourceTask::pacer_message(const Message& message) {
  if (message.channel != kPacerLink) return;
  Peer* peer = peer_of(message.from);
  RS_CHECK(peer != nullptr, "only sources talk to the pacer");
  if (const auto* hello = std::get_if<PacerHello>(&message.body)) {
    if (message.connection <= peer->newest || hello->source < world_.incarnations->current(message.from))
      return;  // E10
    peer->incarnation = hello->source;
    if (hello->recorded >= pacer_->open() && hello->recorded != kForever) {  // E1: the pacer's record was durable first
      return fail(
          make_error(ErrorId::kDataLoss, "a source has recorded an epoch that is missing from the pacer's log"));
    }
    peer->connection = peer->newest = message.connection;
    peer->told = hello->recorded;
    // The newest may be on its way to the disk still: PacerRecorded says when it is there.
    if (hello->recorded.value > 0) peer->recorded = std::max(peer->recorded, Epoch(hello->recorded.value - 1));
    peer->outstanding = 0;
    peer->intake.reset();
    size_t s = static_cast<size_t>(peer - peers_.data());
    skew_.restart(s);
    for (Epoch e = hello->recorded.next(); e <= pacer_->open(); e = e.next()) {
      const Pacer::Plan* plan = pacer_->plan(e);
      if (!plan) continue;
      for (const Split& split : plan->shares[s].splits) {
        ++peer->outstanding;
        send(peer->task, peer->incarnation, kPacerLink, peer->connection, PacerDeal{e, split});
      }
    }
    tell_peers();
    return trim();
  }
  if (message.connection != peer->connection) return;
  if (const auto* done = std::get_if<PacerDone>(&message.body)) {
    RS_CHECK(peer->outstanding > 0, "a split is worked off once");
    --peer->outstanding;
    if (done->progress) skew_.report(static_cast<size_t>(peer - peers_.data()), *done->progress);
  } else if (const auto* recorded = std::get_if<PacerRecorded>(&message.body)) {
    peer->recorded = std::max(peer->recorded, recorded->epoch);
    peer->told = std::max(peer->told, peer->recorded);
    trim();
  } else if (const auto* report = std::get_if<SourceReport>(&message.body)) {
    reports_.set(static_cast<size_t>(peer - peers_.data()), *report);
  } else if (std::holds_alternative<Broken>(message.body)) {
    peer->connection = 0;
  }
}

void SourceTask::dial_pacer() {
  pacer_incarnation_ = std::max(pacer_incarnation_, world_.incarnations->current(graph_.sources[0]));
  pacer_connection_ = self_.value << 24 | ++dials_;
  reported_.epoch = Epoch(0);  // The next report is sent even if nothing has changed.
  send(graph_.sources[0], pacer_incarnation_, kPacerLink, pacer_connection_, PacerHello{self_, recorded_for_pacer()});
}

// E18: behind its final epoch a source has no part in what the others do, and holds nobody up.
bool SourceTask::has_ended() const {
  auto last = recorded_.find(last_recorded_);
  return last != recorded_.end() && last->second.record.shares[0].final;
}

Epoch SourceTask::recorded_for_pacer() const {
  if (recording_) return recording_->first;
  return has_ended() ? kForever : last_recorded_;
}

// What was dealt but not closed is void: the next pacer may deal it otherwise. It has partly left, so the receivers
// discard it too (E8). What a task has read of its own partitions does not depend on the pacer, and stays.
void SourceTask::lose_pacer() {
  if (traits_.partitioned) return dial_pacer();
  Epoch kept = recording_ ? recording_->first : last_recorded_;
  bool touched = !queue_.empty() || std::any_of(drafts_.begin(), drafts_.end(), [&](const auto& draft) {
    return draft.first > kept && !draft.second.done.empty();
  });
  for (const Dealt& dealt : queue_) source_->release(dealt.split);
  queue_.clear();
  for (auto draft = drafts_.upper_bound(kept); draft != drafts_.end(); draft = drafts_.erase(draft)) {
    counters_.tuples_in.set(counters_.tuples_in.get() - draft->second.tuples);  // Its splits are dealt again.
    counters_.bytes_in.set(counters_.bytes_in.get() - draft->second.bytes);
  }
  if (touched) {
    counters_.discards.add(1);
    outbox_.discard_above(kept);
  }
  if (working_ > kept) {
    lanes_.discard();
    working_ = Epoch(0);
  }
  if (const Status restored = time_.restore(recorded_, kept); !restored.ok()) return fail(restored);
  dial_pacer();
}

void SourceTask::source_message(const Message& message) {
  if (const auto* peer = std::get_if<PeerIs>(&message.body)) {
    if (peer->task == graph_.sources[0] && peer->incarnation > pacer_incarnation_ && outbox_.ready()) lose_pacer();
    return;
  }
  if (message.channel != kPacerLink || message.connection != pacer_connection_) return;
  if (std::holds_alternative<Broken>(message.body)) {
    lose_pacer();
  } else if (const auto* deal = std::get_if<PacerDeal>(&message.body)) {
    queue_.push_back({deal->epoch, deal->split});
  } else if (const auto* close = std::get_if<PacerClose>(&message.body)) {
    drafts_[close->epoch].close = *close;
  } else if (const auto* intake = std::get_if<PacerIntake>(&message.body)) {
    take_intake(*intake);
  } else {
    RS_CHECK(false, "the pacer deals and closes");
  }
}
}  // namespace rs
