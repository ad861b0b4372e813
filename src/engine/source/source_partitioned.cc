// The part of a source task that reads its own partitions (E20). Each task decides what its share of an epoch is, and
// records it with its own position. The pacer deals nothing: it opens and closes epochs as the tasks' reports require.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/rules.h"
#include "engine/source/source_task.h"

namespace rs {
Status SourceTask::read_partitions(io::Wake* wake) {
  RS_CHECK(live_.has_value(), "partitions are read in order");
  const int64_t now_ns = world_.clock->now_ns();
  RS_ASSIGN_OR_RETURN(next_ns, source_->discover());
  wake_by(wake, next_ns);
  if (may_read(now_ns)) {
    RS_ASSIGN_OR_RETURN(piece, live_->next(now_ns, new_demand()));
    Offer& offer = piece.offer;
    if (offer.kind == Offer::Kind::kRetry) wake_by(wake, piece.wake_ns);
    partitions_ended_ = offer.kind == Offer::Kind::kEnd || std::exchange(offer.last, false);
    if (offer.kind == Offer::Kind::kSplit) {
      const Split split =
          pacer_ ? pacer_->add(0, offer, now_ns) : Split{next_split_++, offer.file, offer.begin, offer.end};
      RS_RETURN_IF_ERROR(process(reading_epoch(), split, offer));
      wake->kind = io::Wake::Kind::kAgain;
    }
  }
  note_fill(reading_epoch());
  return Ok();
}

// A task reads into an epoch until it records it, which may be some time after the pacer has closed it.
Epoch SourceTask::reading_epoch() const { return (recording_ ? recording_->first : last_recorded_).next(); }

bool SourceTask::may_read(int64_t now_ns) const {
  const Epoch epoch = reading_epoch();
  const bool is_final = !recorded_.empty() && recorded_.rbegin()->second.record.shares[0].final;
  if (is_final || partitions_ended_ || outbox_.congested() || !outbox_.may_open(epoch) || is_full(epoch)) return false;
  if (!pacer_) return intake_.reads;
  RS_CHECK(epoch == pacer_->open(), "the pacer records an epoch when it closes it");
  return !drain_ && !pacer_->due(now_ns, reports_.is_caught_up(), false);
}

bool SourceTask::is_full(Epoch epoch) const {
  const auto found = drafts_.find(epoch);
  if (found == drafts_.end() || found->second.done.empty()) return false;
  const Draft& draft = found->second;
  return draft.bytes >= graph_.policy.epoch_bytes || draft.made_bytes >= graph_.policy.epoch_made_bytes ||
         exceeds_memory(draft.made_bytes);
}

// The end of the input is reported only when all of it is durably recorded. Otherwise the pacer could close the final
// epoch, and a crash of this task would then lose its last splits.
void SourceTask::report_intake() {
  const Epoch epoch = reading_epoch();
  const auto draft = drafts_.find(epoch);
  const bool has_splits = draft != drafts_.end() && !draft->second.done.empty();
  const bool follows = graph_.policy.tick_ns == 0 && time_.lags_behind(intake_.idle_watermarks);
  SourceReport report{.epoch = epoch,
                      .has_input = has_splits || follows || source_->has_moved() || needs_epoch(epoch),
                      .full = is_full(epoch),
                      .caught_up = partitions_ended_ || graph_.policy.rate > 0 || source_->is_caught_up(),
                      .ended = partitions_ended_ && !has_splits && (!recording_ || reported_.ended),
                      .times = time_.input_times(),
                      .highest = time_.highest_times()};
  if (report == reported_) return;
  reported_ = report;
  if (pacer_)
    reports_.set(0, std::move(report));
  else
    send(graph_.sources[0], pacer_incarnation_, kPacerLink, pacer_connection_, std::move(report));
}

void SourceTask::pace_partitions(io::Wake* wake) {
  const int64_t now_ns = world_.clock->now_ns();
  report_intake();
  PacerIntake intake{.reads = !drain_, .idle_watermarks = reports_.idle_watermarks()};
  if (graph_.rules().has_partition_clocks && graph_.sources.size() > 1) reports_.limit_pauses(spec(), now_ns, &intake);
  for (Peer& peer : peers_) {
    if (peer.connection != 0 && std::exchange(peer.intake, intake) != intake)
      send(peer.task, peer.incarnation, kPacerLink, peer.connection, intake);
  }
  if (intake != intake_) {
    take_intake(intake);
    report_intake();
  }
  if (!drain_ && !pacer_->input_done()) {
    if (reports_.has_input(pacer_->open())) pacer_->open_now(now_ns);
    if (reports_.is_full(pacer_->open())) pacer_->close_soon();
    if (reports_.has_ended()) pacer_->end_input();
    tick(now_ns, wake);
  }
  close_if_due(now_ns, reports_.is_caught_up(), wake);
  report_symptoms(reports_.is_caught_up() ? live_->limit() : IntakeLimit::kNone, now_ns);
}

void SourceTask::take_intake(const PacerIntake& intake) {
  intake_ = intake;
  if (graph_.sources.size() > 1) time_.follow(intake);
}
}  // namespace rs
