#include "connectors/kafka/kafka_sink.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/variants.h"
#include "connectors/capture/planned_settings.h"
#include "connectors/external/guards.h"
#include "connectors/kafka/key_schema.h"
#include "connectors/kafka/schemas/settings.h"
#include "engine/errors/row_framing.h"
#include "engine/log/task_log.h"
#include "engine/task/lost_commits.h"

namespace rs {
namespace {
constexpr uint64_t kKafkaCallBytes = 2u << 20;     // The lines that one call sends.
constexpr uint64_t kTransactionBytes = 32u << 20;  // No further epoch joins a transaction of this size.
constexpr uint32_t kMostTransactionTimeouts = 3;   // One or two may be due to a pause of this process.
constexpr uint32_t kMostVainSearches = 2;          // After these, no single message can be the cause of a rejection.
constexpr uint64_t kMostConfirmedBytes = 8u << 20, kMostConfirmedEpochs = 64;

uint64_t results_through(const KafkaMarker& marker) {
  return marker.token.empty() ? 0 : decode_token(marker.token).value_or(TokenRecord()).tuples;
}

// True if events go to the partitions of their keys, and the job has not said how they are replayed.
bool may_mislead_consumers(const Settings& settings) {
  return settings.contains(postgres::kEventReplay) && settings.at(postgres::kEventReplay).empty() &&
         !settings.contains("topic") &&
         (setting_of(settings, "key") == "table,key" || setting_of(settings, "format") == "debezium");
}
}  // namespace

KafkaSink::KafkaSink(const ExternalSinkContext& context) : context_(context), backoff_(context.clock, context.waits) {
  RS_CHECK(context.incarnation > 0 && context.last_token != nullptr, "the sink has an incarnation and a task");
  ExternalEnd end = context.end;
  if (context.follows_tables) end.settings[kKafkaWidens] = "";
  const std::optional<KafkaOutput> output = decode_kafka_output(end.config);
  auto tables = has_table_topics(end) ? std::make_unique<TableTopics>(end, context.content, context.access) : nullptr;
  auto maker = !output ? make_error(ErrorId::kStateDamaged, "could not read the settings of " + end.url.text())
               : tables && !tables->follows_column()
                   ? KafkaMessageMaker::create({}, false, {})
                   : KafkaMessageMaker::for_sink(end.settings, context.content, output->is_compacted || tables);
  if (Status opened =
          maker.ok() && !tables ? (*maker)->open_encoders(end, context.content, context.access) : maker.status();
      !opened.ok()) {
    status_ = std::move(opened);
    phase_ = Phase::kFailed;
    return;
  }
  has_registry_ = lacks_schema_ = !(*maker)->has_schemas();
  auto writer = std::make_unique<KafkaWriter>(KafkaCluster(end.url, context.access), *output, context.writer,
                                              *std::move(maker), std::move(tables));
  if (may_mislead_consumers(end.settings)) writer->warn_of_partitions();
  if (replays_partitions(end.settings)) writer->watch_partitions();
  if (replays_partitions(end.settings) && end.settings.contains(kGuardsData)) writer->mark_partitions();
  queue_.emplace(context.access.threads, "kafka-sink", std::move(writer), context.woken);
  reopen(0);
}

void KafkaSink::write(Bytes bytes) {
  for (std::shared_ptr<const std::string>& piece : bytes)
    write_stored(std::make_shared<BytesInMemory>(std::move(piece))).IgnoreError();
}

// Nothing is sent before its epoch is complete. It would join the open transaction, which commits an earlier epoch.
Status KafkaSink::write_stored(const StoredPtr& bytes) {
  open_.bytes += bytes->size();
  open_.pieces.push_back(bytes);
  return Ok();
}

void KafkaSink::append(std::string token, Bytes bytes) {
  RS_CHECK(!absl::IsUnavailable(status_), "the task appends only after it has read the token");
  write(std::move(bytes));
  open_.token = std::move(token);
  waiting_.push_back(std::exchange(open_, {}));
}

int64_t KafkaSink::step() {
  Status status;
  if (std::optional<Outcome> outcome = call_.take()) status = take(*std::move(outcome));
  if (status.ok() && phase_ == Phase::kIdle && !waiting_.empty()) status = begin_transaction(next_epochs());
  if (!status.ok()) {
    status_ = std::move(status);
    phase_ = Phase::kFailed;
  }
  return kNever;
}

Status KafkaSink::take(Outcome outcome) {
  if (context_.note) std::ranges::for_each(outcome.notes, context_.note);
  if (!outcome.status.ok()) return take_error(outcome.status);
  const bool reads_first = broken(Variant::kKafkaReadsBeforeFencing);
  switch (std::exchange(phase_, Phase::kIdle)) {
    case Phase::kFencing:
      if (reads_first) return resume();
      search(0);
      return Ok();
    case Phase::kSearching:
      RS_RETURN_IF_ERROR(take_marker(std::move(outcome.marker)));
      if (!reads_first) return resume();
      fence(0);
      return Ok();
    case Phase::kObserving:
      return observe_next();
    case Phase::kRegistering:
      lacks_schema_ = !outcome.has_schema;
      transaction_.epoch = transaction_.piece = 0;
      if (outcome.has_new_schema) searches_ = false;  // The old one may have been the only cause of the rejection.
      return searches_ ? try_next() : send();
    case Phase::kSending:
      return send();
    case Phase::kTrying:
      key_ = std::move(outcome.key);
      std::ranges::move(outcome.rejected, std::back_inserter(transaction_.rejected));
      return try_next();
    case Phase::kCommitting:
      RS_RETURN_IF_ERROR(finish_transaction());
      // The first EndTxn request may be delayed, and would commit a part of this producer's next transaction.
      if (outcome.was_retried && !broken(Variant::kKafkaKeepsProducer)) reopen(0);
      return Ok();
    case Phase::kIdle:
    case Phase::kFailed:
      break;
  }
  RS_CHECK(false, "a result belongs to a call");
}

// Being fenced is no reason to stop: a zombie that started late does that too, and so does a transaction timeout.
Status KafkaSink::take_error(const Status& error) {
  if (rewrite_ && !is_outage(error)) return lost_commits_error(context_.end.url.text(), rewrite_->why);
  if (is_rejection(error) && transaction_.epochs > 0 && vain_searches_ < kMostVainSearches) {
    searches_ = true;
    reopen(0);
    return Ok();
  }
  const bool is_timeout = error_id(error) == ErrorId::kKafkaTransactionTime;
  if (is_timeout ? ++timeouts_ >= kMostTransactionTimeouts : !is_outage(error)) return error;
  reopen(backoff_.failed(error));
  return Ok();
}

void KafkaSink::reopen(int64_t pause_ns) {
  broken(Variant::kKafkaReadsBeforeFencing) ? search(pause_ns) : fence(pause_ns);
}

void KafkaSink::fence(int64_t pause_ns) {
  phase_ = Phase::kFencing;
  call_ = queue_->call(
      [](KafkaWriter& writer) {
        const Status checked = writer.check_topics();
        return Outcome{checked.ok() ? writer.fence() : checked};
      },
      pause_ns);
}

void KafkaSink::search(int64_t pause_ns) {
  phase_ = Phase::kSearching;
  call_ = queue_->call(
      [](KafkaWriter& writer) {
        StatusOr<KafkaMarker> marker = writer.find_marker();
        return Outcome{marker.status(), marker.value_or(KafkaMarker{})};
      },
      pause_ns);
}

// A marker that has gone back means that confirmed transactions are lost. The senders have trimmed their epochs, and
// the sources' group has their offsets, so only this object can still write them. It does that before it stops.
Status KafkaSink::take_marker(KafkaMarker marker) {
  const KafkaMarker known = std::exchange(last_, std::move(marker));
  if (std::tie(last_.incarnation, last_.appends) >= std::tie(known.incarnation, known.appends)) return Ok();
  std::string why = absl::StrCat("they had confirmed ", results_through(known),
                                 " results, but the job's marker counts ", results_through(last_));
  // If even the first transaction is lost, a predecessor's marker has the token with which this sink began.
  const bool is_own = last_.incarnation == context_.incarnation;
  const bool is_known = known.incarnation == context_.incarnation && (is_own || last_.token == *context_.last_token);
  const uint64_t kept = is_own ? last_.appends : 0;
  if (context_.temporary)
    return make_error(ErrorId::kDataLoss, kLostCommits + context_.end.url.text(),
                      {{"why", why}, {"next", "run the job again, which writes all results again"}});
  if (!is_known || committed_ - kept > confirmed_.size()) return lost_commits_error(context_.end.url.text(), why);
  RS_CHECK(kept <= committed_ && rejected_.empty(), "the lost epochs had been counted as committed");
  if (!rewrite_) rewrite_ = Rewrite{committed_, std::move(why)};
  for (; committed_ > kept; --committed_, confirmed_.pop_back()) {
    confirmed_bytes_ -= confirmed_.back().bytes;
    waiting_.push_front(std::move(confirmed_.back()));
  }
  searches_ = false;  // The task could not place the rows that a search finds.
  return Ok();
}

// A predecessor's token counts only once it is committed again under this incarnation. Until then the predecessor could
// fence this sink, find no successor in the marker, and commit more.
Status KafkaSink::resume() {
  if (last_.incarnation > context_.incarnation && !broken(Variant::kKafkaIgnoresSuccessor))
    return make_error(ErrorId::kWriterFenced, absl::StrCat("incarnation ", last_.incarnation,
                                                           " of this task now writes to ", context_.end.url.text()));
  if (last_.incarnation != context_.incarnation) return begin_transaction(0);
  if (broken(Variant::kKafkaResendsAll)) last_.appends = committed_;
  if (last_.appends < committed_ || last_.appends - committed_ > waiting_.size())
    return make_error(ErrorId::kWriterFenced, "a copy of this job writes to " + context_.end.url.text());
  RS_RETURN_IF_ERROR(commit_epochs(last_.appends - committed_));
  if (waiting_.empty()) backoff_.succeeded();
  return Ok();
}

size_t KafkaSink::next_epochs() const {
  size_t epochs = 1;
  uint64_t bytes = waiting_.front().bytes;
  for (; epochs < waiting_.size() && bytes < kTransactionBytes && timeouts_ == 0; ++epochs)
    bytes += waiting_[epochs].bytes;
  return epochs;
}

Status KafkaSink::begin_transaction(size_t epochs) {
  RS_CHECK(epochs <= waiting_.size(), "a transaction holds complete epochs");
  if (epochs > 1 && broken(Variant::kKafkaHalfEpoch)) {
    --epochs;
    std::ranges::move(std::exchange(waiting_[epochs].pieces, {}), std::back_inserter(waiting_[epochs - 1].pieces));
  }
  const bool has_new_token = epochs > 0 && !(broken(Variant::kKafkaMarkerApart) && committed_ % 2 == 0);
  const std::string& token = has_new_token ? waiting_[epochs - 1].token : last_.token;
  transaction_ = {.epochs = epochs, .marker = {context_.incarnation, committed_ + epochs, token}};
  if (has_registry_ && epochs > 0 && (lacks_schema_ || searches_)) return observe_next();
  return searches_ && epochs > 0 ? try_next() : send();
}

// Only the task's thread may read the pieces, so each call gets a few of them.
StatusOr<std::vector<NumberedPiece>> KafkaSink::next_pieces() {
  Transaction& open = transaction_;
  std::vector<NumberedPiece> next;
  for (uint64_t bytes = 0; open.epoch < open.epochs && bytes < kKafkaCallBytes;) {
    const std::vector<StoredPtr>& pieces = waiting_[open.epoch].pieces;
    if (open.piece == pieces.size()) {
      ++open.epoch;
      open.piece = 0;
      continue;
    }
    RS_ASSIGN_OR_RETURN(piece, pieces[open.piece]->read());
    bytes += piece->size();
    next.push_back({open.epoch, open.piece++, std::move(piece)});
  }
  return next;
}

// Shows the next pieces to the encoder, which chooses its schema after the last ones. No transaction is open yet.
Status KafkaSink::observe_next() {
  RS_CHECK(!transaction_.has_marker, "nothing has been sent");
  RS_ASSIGN_OR_RETURN(pieces, next_pieces());
  const bool is_last = transaction_.epoch == transaction_.epochs;
  phase_ = is_last ? Phase::kRegistering : Phase::kObserving;
  call_ = queue_->call([pieces = std::move(pieces), is_last](KafkaWriter& writer) {
    for (const NumberedPiece& piece : pieces) writer.maker().observe(*piece.lines);
    const StatusOr<bool> changed = is_last ? writer.maker().choose_schemas() : false;
    return Outcome{.status = changed.status(),
                   .has_schema = writer.maker().has_schemas(),
                   .has_new_schema = changed.value_or(false)};
  });
  return Ok();
}

// Searches the next pieces of the transaction. After the last ones, a new producer aborts it.
Status KafkaSink::try_next() {
  RS_ASSIGN_OR_RETURN(pieces, next_pieces());
  const size_t wanted = most_rejected_ - transaction_.rejected.size();
  if (!pieces.empty() && wanted > 0) {
    phase_ = Phase::kTrying;
    call_ = queue_->call([pieces = std::move(pieces), wanted](KafkaWriter& writer) {
      Outcome outcome{.key = writer.key()};
      const auto attempt = [&writer](std::string_view lines) { return writer.try_send(lines); };
      outcome.status = search_rejected_rows(pieces, attempt, wanted, &outcome.rejected);
      for (RejectedRow& row : outcome.rejected)
        if (writer.maker().has_signs()) row.why = with_framing(row.why, {.has_sign = true, .key = outcome.key});
      return outcome;
    });
    return Ok();
  }
  searches_ = false;
  rejected_ = std::move(transaction_.rejected);
  vain_searches_ = rejected_.empty() ? vain_searches_ + 1 : 0;
  if (!rejected_.empty()) {
    waiting_.clear();
    open_ = {};
  }
  reopen(0);
  return Ok();
}

// Sends the next pieces of the transaction, with the marker if they are the last ones, and after that commits.
Status KafkaSink::send() {
  Transaction& open = transaction_;
  if (open.has_marker) {
    const bool checks = context_.clock->now_ns() >= next_check_ns_;
    if (checks) next_check_ns_ = context_.clock->now_ns() + kSecond;
    phase_ = Phase::kCommitting;
    call_ = queue_->call([checks](KafkaWriter& writer) {
      if (Status checked = checks ? writer.check_topics() : Ok(); !checked.ok()) return Outcome{std::move(checked)};
      const StatusOr<KafkaProducer::Committed> result = writer.commit();
      return Outcome{.status = result.status(),
                     .was_retried = result.ok() && *result == KafkaProducer::Committed::kAfterRetry,
                     .notes = writer.take_notes()};
    });
    return Ok();
  }
  RS_ASSIGN_OR_RETURN(pieces, next_pieces());
  open.has_marker = open.epoch == open.epochs;
  phase_ = Phase::kSending;
  const std::optional<KafkaMarker> marker = open.has_marker ? std::optional(open.marker) : std::nullopt;
  call_ = queue_->call([pieces = std::move(pieces), marker](KafkaWriter& writer) {
    Status sent;
    for (const NumberedPiece& piece : pieces)
      if (sent.ok()) sent = writer.send(*piece.lines);
    return Outcome{.status = sent.ok() && marker ? writer.send_marker(*marker) : sent, .notes = writer.take_notes()};
  });
  return Ok();
}

Status KafkaSink::finish_transaction() {
  last_ = transaction_.marker;
  backoff_.succeeded();
  return commit_epochs(transaction_.epochs);
}

// It is called when last_ is this incarnation's marker. The first one opens the sink.
Status KafkaSink::commit_epochs(size_t epochs) {
  RS_CHECK(last_.incarnation == context_.incarnation && last_.appends == committed_ + epochs, "the marker covers them");
  if (!status_.ok()) *context_.last_token = last_.token;
  status_ = Ok();
  for (; committed_ < last_.appends; ++committed_, waiting_.pop_front())
    confirmed_bytes_ += confirmed_.emplace_back(std::move(waiting_.front())).bytes;
  for (; confirmed_bytes_ > kMostConfirmedBytes || confirmed_.size() > kMostConfirmedEpochs; confirmed_.pop_front())
    confirmed_bytes_ -= confirmed_.front().bytes;
  if (epochs > 0) timeouts_ = vain_searches_ = 0;
  if (!rewrite_ || committed_ < rewrite_->appends) return Ok();
  return make_error(
      ErrorId::kDataLoss, kLostCommits + context_.end.url.text(),
      {{"why", rewrite_->why},
       {"note", "the job has written those results again, so none is missing, but any that had survived are repeated"},
       {"next", "resume the job"}});
}
}  // namespace rs
