// Follows the slot, and copies a table whenever the stream cannot tell its rows. With changes=on, the job holds all
// lines back until they are a consistent state (ReadPosition::is_consistent). Events are not held, so a copy waits
// until the stream has reached its snapshot. See docs/internals/design/postgres.md#copies.
#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "connectors/capture/fetcher.h"
#include "connectors/capture/table_copier.h"
#include "connectors/capture/table_review.h"
#include "connectors/postgres/source/empty_snapshot.h"
#include "connectors/postgres/source/server_upgrade.h"
#include "connectors/postgres/source/slot_checks.h"

namespace rs::postgres {
namespace {
using MessageKind = StreamMessage::Kind;
constexpr size_t kMostMessagesAtOnce = 100'000;  // Messages without rows do not fill a batch.
constexpr size_t kMostDeferredBatches = 4;       // After so many bytes, the stream waits for the end of a copy.

bool is_untranslatable(const Status& error) {
  return error_id(error) == ErrorId::kServerRefused &&
         std::ranges::any_of(report_of(error).details, [](const auto& detail) {
           return detail.first == "sqlstate" && std::ranges::count(kUntranslatableText, detail.second) > 0;
         });
}

class ChangeFetcher final : public Fetcher {
 public:
  ChangeFetcher(SlotLibrary* library, Subscription subscription, ReadPosition position, size_t batch_bytes)
      : library_(*library),
        subscription_(std::move(subscription)),
        batch_bytes_(batch_bytes),
        position_(std::move(position)),
        tables_(&subscription_, &position_),
        builder_(subscription_.inputs, !subscription_.has_events()),  // A dropped input may have made the others hold.
        writer_(subscription_.has_events()
                    ? make_event_writer(&subscription_, &tables_, &builder_,
                                        [this](auto columns) { return upstream_->describe_types(columns); })
                    : make_row_writer(&tables_, &builder_, true)),
        copier_(&tables_, writer_.get(), &position_) {
    RS_CHECK(!subscription_.slot.empty() && batch_bytes > 0, "the tables are followed");
  }
  ~ChangeFetcher() override { disconnect(); }

  StatusOr<Fetched> fetch(const FetchRequest& request) override {
    Fetched fetched;
    const Status status = advance(request, &fetched);
    if (!status.ok()) {
      disconnect();
      return status;
    }
    fetched.held_bytes = slot_.held_bytes;
    if (is_silent_) fetched.awaited_standbys = slot_.awaited_standbys;
    fetched.is_standby = is_standby_;
    fetched.is_caught_up = is_silent_ && !overlap_ && position_.lsn >= slot_.log_end;
    fetched.notes = tables_.take_notes();
    return fetched;
  }

 private:
  bool holds() const { return !subscription_.has_events() && !position_.is_consistent(); }
  bool needs_snapshot() const { return copier_.lsn() == 0 && (position_.lsn == 0 || position_.has_pending_table()); }

  void disconnect() {
    opening_.reset();
    copier_.end();
    upstream_.reset();
    overlap_.reset();
    just_described_ = 0;
    is_streaming_ = is_in_transaction_ = is_begin_postponed_ = false;
  }

  Status advance(const FetchRequest& request, Fetched* fetched) {
    if (upstream_ == nullptr) {
      RS_RETURN_IF_ERROR(connect());
    } else if (request.inspects) {
      RS_RETURN_IF_ERROR(copier_.yield_locks());
      RS_RETURN_IF_ERROR(inspect());
    }
    // A slot that has moved past the overlap could no longer show that the logs have diverged.
    if (request.inspects && is_streaming_)
      RS_RETURN_IF_ERROR(
          upstream_->confirm(overlap_ || request.start != position_.history.start ? 0 : request.durable));
    if (!request.reads) return Ok();
    if (!needs_snapshot()) opening_.reset();  // The stream is about to pass it.
    if (needs_snapshot()) {
      RS_ASSIGN_OR_RETURN(is_open, open_snapshot());
      fetched->awaits_transactions = !is_open;
      if (!is_open) return Ok();
    }
    RS_ASSIGN_OR_RETURN(has_batch, read());
    if (!has_batch) return Ok();
    if (horizon_.lsn != 0 && position_.lsn >= horizon_.lsn && !overlap_) position_.horizon = horizon_.transaction;
    fetched->batch = builder_.take(holds(), position_);
    if (!copier_.can_continue()) fetched->batch->position.last_key.clear();
    tables_.share();
    return Ok();
  }

  Status connect() {
    if (subscription_.is_temporary && position_.lsn != 0) {  // The slot has ended with its connection.
      if (subscription_.has_events()) return missed_events(position_);
      forget_position();
    }
    upstream_ = library_.follow(subscription_);
    RS_RETURN_IF_ERROR(inspect());
    if (slot_.exists && !slot_.is_lost && (subscription_.is_temporary || slot_.confirmed == 0)) return slot_in_use();
    // Neither the slot nor a later transaction may be able to show that the server still has what a snapshot saw.
    const Lsn proven = std::max(slot_.confirmed, position_.history.last.value_or(CommitMark()).lsn);
    for (size_t index = 0; index < tables_.all().size() && position_.history.server_start != server_start_; ++index)
      if (tables_[index].snapshot > proven) tables_.copy_again(index, "was copied just before PostgreSQL restarted");
    return Ok();
  }

  Status slot_in_use() const {
    return make_error(ErrorId::kServerAway, "another session still uses the replication slot " + subscription_.slot);
  }

  // No batch has this position, so after a crash the job finds the same cause again.
  void forget_position() {
    for (size_t index = 0; index < tables_.all().size(); ++index)
      if (tables_[index].stage != FollowedTable::Stage::kLeftOut) tables_.copy_again(index, "");
    position_ = {.tables = position_.tables};
    starts_anew_ = true;
  }

  // The option stays with a job, but only a loss that the job finds as it starts is one that the user has accepted.
  Status lose_changes(const Status& loss) {
    if (!subscription_.skips_missing || has_continued_) return loss;
    forget_position();
    return deliberate_outage(report_of(loss).message + "; the job continues with the tables as they are now");
  }

  // A copy makes up for any change of a row, but not for an event.
  Status follow_upgrade(Upgrade upgrade) {
    if (upgrade == Upgrade::kNone) return Ok();
    if (upgrade == Upgrade::kUnproven) {
      const char* const how =
          "was moved by pg_upgrade, which followed or preceded transactions that the job has not seen";
      if (subscription_.has_events()) return lose_changes(lost_changes(subscription_, position_, how));
      tables_.note(
          absl::StrCat("the replication slot ", subscription_.slot, " ", how, ", so the job copies its tables again"));
      forget_position();
      return Ok();
    }
    tables_.note("PostgreSQL was upgraded after the job had read all its transactions, so the job continues");
    tables_.forget_catalog();
    position_.lsn = slot_.confirmed;
    position_.history = {.last = CommitMark(), .start = position_.lsn, .server_start = server_start_};
    return Ok();
  }

  StatusOr<Inspection> look() {
    RS_ASSIGN_OR_RETURN(seen, upstream_->inspect([this](const TableState& state, uint32_t oid) {
      return tables_.knows_file(state, oid);
    }));
    slot_ = seen.slot;
    server_start_ = seen.server_start;
    is_standby_ = seen.is_standby;
    horizon_ = seen.horizon;
    RS_RETURN_IF_ERROR(follow_upgrade(upgrade_since(position_, seen)));
    const Status checked = check_slot(subscription_, position_, seen);
    if (error_id(checked) == ErrorId::kSourceVanished) return lose_changes(checked);
    RS_RETURN_IF_ERROR(checked);
    return std::move(seen);
  }

  Status inspect() {
    RS_ASSIGN_OR_RETURN(seen, look());
    const FollowedTables::Publishing publishing = tables_.publishing_for(seen);
    if (!seen.publication.exists || !publishing.added.empty() || !publishing.removed.empty()) {
      // A successor may have the slot, and other tables.
      if (slot_.is_active && !is_streaming_ && !subscription_.is_temporary && opening_ == nullptr) return slot_in_use();
      starts_anew_ |= !seen.publication.exists;
      tables_.copy_unpublished(seen);
      RS_ASSIGN_OR_RETURN(is_done, upstream_->publish(publishing.added, publishing.removed));
      if (!is_done) return make_error(ErrorId::kServerAway, "a lock keeps the job from altering its publication");
      RS_ASSIGN_OR_RETURN(again, look());
      seen = std::move(again);
    }
    RS_RETURN_IF_ERROR(tables_.review(seen));
    for (const size_t table : tables_.take_extended()) writer_->add_null_columns(table);
    copier_.end_if_disturbed();
    return Ok();
  }

  // The stream can begin only at the snapshot of a slot.
  StatusOr<std::unique_ptr<Snapshot>> new_snapshot() {
    if (position_.lsn == 0) return upstream_->snapshot(!slot_.exists || slot_.is_lost);
    RS_ASSIGN_OR_RETURN(empty, snapshot_without_rows(tables_, upstream_.get()));
    if (empty == nullptr) return upstream_->snapshot(false);
    return std::move(empty);
  }

  // Returns false while the server waits. The stream rests meanwhile, so it does not pass the snapshot unnoticed.
  StatusOr<bool> open_snapshot() {
    if (opening_ == nullptr) {
      RS_RETURN_IF_ERROR(inspect());
      const auto is_unpublished = [](const FollowedTable& each) {
        return each.is_pending() && each.table.oid != 0 && each.membership == 0;
      };
      if (std::ranges::any_of(tables_.all(), is_unpublished)) return false;
      RS_ASSIGN_OR_RETURN(snapshot, new_snapshot());
      opening_ = std::move(snapshot);
    }
    RS_ASSIGN_OR_RETURN(lsn, opening_->open());
    if (!lsn) return false;
    const std::vector<TableName> locked = tables_to_copy(tables_);
    RS_ASSIGN_OR_RETURN(seen, opening_->lock(locked));
    RS_RETURN_IF_ERROR(inspect());
    RS_RETURN_IF_ERROR(copier_.begin(std::move(opening_), *lsn, locked, seen));
    if (position_.lsn == 0) {
      // A slot that an interrupted first start has left may have events already.
      const bool has_events = subscription_.has_events() && !std::exchange(starts_anew_, false) && slot_.confirmed != 0;
      position_.lsn = has_events ? slot_.confirmed : *lsn;
      position_.history = {.last = CommitMark(), .start = position_.lsn};
    }
    position_.held_until = broken(Variant::kPostgresReleasesEarly) ? position_.lsn : *lsn;
    position_.history.server_start = server_start_;
    // A copy that continues after its last key could not do so again if changes of its table waited in memory.
    streams_during_copy_ = !has_disturbed_copy_ && position_.last_key.empty() && !subscription_.has_events() &&
                           std::ranges::count(tables_.all(), FollowedTable::Stage::kCopied, &FollowedTable::stage) > 0;
    return true;
  }

  // These return true if a batch is complete.
  StatusOr<bool> read() {
    if (copier_.lsn() == 0 || awaits_stream()) return read_stream(true);
    if (streams_during_copy_) RS_RETURN_IF_ERROR(read_stream(false).status());
    has_disturbed_copy_ = copier_.lsn() == 0;
    for (const size_t enough = builder_.bytes() + batch_bytes_; copier_.lsn() != 0 && builder_.bytes() < enough;) {
      RS_ASSIGN_OR_RETURN(has_row, copier_.step());
      if (!has_row) break;
    }
    return true;
  }

  bool awaits_stream() const {
    return subscription_.has_events() && position_.lsn < copier_.lsn() && !broken(Variant::kPostgresCopiesEarly);
  }

  StatusOr<bool> read_stream(bool waits) {
    if (!is_streaming_) RS_RETURN_IF_ERROR(start_stream());
    const bool is_catching_up = awaits_stream();
    if (std::exchange(is_begin_postponed_, false)) RS_RETURN_IF_ERROR(take_message());
    uint64_t generation = 0;
    for (size_t count = 0; count < kMostMessagesAtOnce; ++count) {
      if (generation != tables_.generation()) {
        generation = tables_.generation();
        copier_.end_if_disturbed();
        if (needs_snapshot()) return true;
      }
      if (writer_->deferred_bytes() >= kMostDeferredBatches * batch_bytes_) return true;
      RS_ASSIGN_OR_RETURN(bytes, receive(waits && (count == 0 || is_in_transaction_)));
      is_silent_ = !bytes;
      if (is_silent_) break;
      if (!decode_stream_message(*bytes, &message_)) return malformed_stream();
      is_begin_postponed_ = message_.kind == MessageKind::kBegin && builder_.has_versions() && !holds();
      if (is_begin_postponed_) break;
      RS_RETURN_IF_ERROR(take_message());
      if (builder_.bytes() >= (is_in_transaction_ ? 2 : 1) * batch_bytes_ || (is_catching_up && !awaits_stream()) ||
          (builder_.is_holding() && !is_in_transaction_ && !holds()))
        break;
    }
    copier_.end_if_disturbed();
    return !is_in_transaction_ || builder_.bytes() >= 2 * batch_bytes_;
  }

  // Some versions of the server end the stream at a change for which the publication did not exist. All do so at a text
  // that they cannot convert.
  StatusOr<std::optional<std::string_view>> receive(bool waits) {
    StatusOr<std::optional<std::string_view>> bytes = upstream_->receive(waits);
    const bool has_bad_text = !bytes.ok() && is_untranslatable(bytes.status());
    if (error_id(bytes.status()) != ErrorId::kTableNotFollowed && !has_bad_text) return bytes;
    RS_RETURN_IF_ERROR(inspect());
    has_continued_ = false;
    return lose_changes(
        lost_changes(subscription_, position_,
                     has_bad_text ? "has a change that the server cannot send: " + report_of(bytes.status()).message
                                  : "has changes for which its publication did not exist"));
  }

  Status start_stream() {
    RS_CHECK(position_.lsn != 0, "the stream follows a snapshot");
    const auto start = [this] { return std::max(slot_.confirmed, position_.history.start); };
    RS_RETURN_IF_ERROR(upstream_->start_stream(start()));
    is_streaming_ = true;
    RS_RETURN_IF_ERROR(inspect());  // From now on, nobody else can move the slot.
    // The slot may fall back when the server restarts, and nothing is known about the transactions before this place.
    if (!position_.history.last) position_.history.start = start();
    overlap_.emplace(start(), position_.lsn, position_.history.last);
    return Ok();
  }

  Status take_message() {
    RS_RETURN_IF_ERROR(check_streamed_partition());
    // The server describes a table only once in a session.
    if (message_.kind == MessageKind::kRelation) RS_RETURN_IF_ERROR(take_relation());
    if (overlap_) {
      const Overlap::Verdict verdict = overlap_->take(message_);
      if (verdict == Overlap::Verdict::kOpen) return Ok();
      if (verdict == Overlap::Verdict::kDiverged)
        return lose_changes(lost_changes(subscription_, position_, kLostTransactions));
      position_.history.last = overlap_->last();
      overlap_.reset();
      has_continued_ = true;
    }
    if (message_.kind == MessageKind::kRelation || message_.kind == MessageKind::kOther) return Ok();
    if (!is_in_transaction_ && message_.kind != MessageKind::kBegin) return take_outside_transaction();
    if (message_.kind == MessageKind::kKeepalive) return Ok();
    if (message_.kind == MessageKind::kBegin) return begin_transaction();
    if (message_.kind != MessageKind::kCommit) return take_change();
    position_.lsn = std::max(position_.lsn, message_.lsn);
    is_in_transaction_ = false;
    return Ok();
  }

  // Only the catalog can tell that a new column is null in the older rows, which spares the table a copy.
  Status take_relation() {
    const Relation& relation = relations_[message_.tables.at(0)] = relation_of(message_, ++described_);
    const auto is_outdated = [&](size_t index) {
      const FollowedTable& followed = tables_[index];
      const TableState* const state = tables_.state_of(followed.table.name);
      const auto is_new = [state](const SourceColumn& column) {
        return std::ranges::count(state->columns, column.name, &SourceColumn::name) == 0;
      };
      return !followed.is_pending() && followed.copied_at <= streamed_commit_ && state != nullptr &&
             gains_columns(tables_.input_of(index)) && std::ranges::any_of(relation.columns, is_new);
    };
    return !subscription_.has_events() && std::ranges::any_of(tables_.with_oid(relation.oid), is_outdated) ? inspect()
                                                                                                           : Ok();
  }

  Status take_outside_transaction() {
    if (message_.kind != MessageKind::kKeepalive && message_.kind != MessageKind::kMessage) return malformed_stream();
    if (message_.kind == MessageKind::kMessage && message_.lsn > position_.lsn)
      writer_->add_message(message_, {.commit = message_.lsn, .time = std::max(tables_.time(), place_.time)});
    position_.lsn = std::max(position_.lsn, message_.lsn);
    return Ok();
  }

  // After a lost connection, the server sends a transaction from its start again.
  Status begin_transaction() {
    if (std::exchange(is_in_transaction_, true)) return malformed_stream();
    const CommitMark mark{message_.lsn, message_.time};
    if (position_.history.last != mark || broken(Variant::kPostgresRepeatsChanges)) position_.taken_changes = 0;
    position_.history.last = mark;
    position_.held_until = std::max(position_.held_until, message_.lsn + 1);
    if (awaits_stream() && message_.lsn >= copier_.lsn()) position_.lsn = copier_.lsn();
    place_ = {.commit = message_.lsn, .transaction = message_.transaction, .time = message_.time};
    return Ok();
  }

  Status take_change() {
    if (++place_.number <= position_.taken_changes) return Ok();
    if (message_.kind == MessageKind::kMessage) writer_->add_message(message_, place_);
    for (const uint32_t oid : message_.tables) {
      const auto relation = relations_.find(oid);
      if (relation == relations_.end() || !has_width(message_, relation->second.columns.size()))
        return malformed_stream();
      RS_RETURN_IF_ERROR(check_labels(relation->second));
      RS_RETURN_IF_ERROR(writer_->add_change(relation->second, message_, place_));
    }
    position_.taken_changes = place_.number;
    return Ok();
  }

  Status check_labels(const Relation& relation) {
    if (tables_.with_lost_label(relation, message_, place_.commit).empty()) return Ok();
    RS_RETURN_IF_ERROR(inspect());  // The label may be new.
    for (const auto& [index, column] : tables_.with_lost_label(relation, message_, place_.commit))
      tables_.copy_after_upkeep(index, "has a renamed label in its column " + column);
    return Ok();
  }

  // Before the first change in a partition, the stream describes the table that the change is reported for, and then
  // the partition. This alone shows what has been attached or published only between two looks at the catalog.
  Status check_streamed_partition() {
    if (message_.kind == MessageKind::kOther || message_.kind == MessageKind::kKeepalive) return Ok();
    const uint32_t partition = std::exchange(just_described_, 0);
    if (message_.kind == MessageKind::kBegin) streamed_commit_ = message_.lsn;
    if (message_.kind == MessageKind::kRelation) just_described_ = message_.tables.at(0);
    const bool changes_row = message_.kind == MessageKind::kInsert || message_.kind == MessageKind::kUpdate ||
                             message_.kind == MessageKind::kDelete;
    if (partition == 0 || !changes_row || message_.tables.at(0) == partition) return Ok();
    const uint32_t parent = message_.tables[0];
    if (tables_.misled_by(parent, partition, streamed_commit_).empty()) return Ok();
    RS_RETURN_IF_ERROR(inspect());  // The partition may be new.
    for (const size_t index : tables_.misled_by(parent, partition, streamed_commit_))
      tables_.copy_after_upkeep(index, tables_[index].table.oid == parent
                                           ? "has lost a partition"
                                           : "was published under the name of a partitioned table for a time");
    return Ok();
  }

  SlotLibrary& library_;
  const Subscription subscription_;
  const size_t batch_bytes_;
  ReadPosition position_;  // It includes the lines in builder_, which an outage therefore does not drop.
  FollowedTables tables_;
  BatchBuilder builder_;
  const std::unique_ptr<ChangeWriter> writer_;
  TableCopier copier_;

  std::unique_ptr<Upstream> upstream_;
  std::unique_ptr<Snapshot> opening_;  // The server has not taken it yet.
  SlotState slot_;
  Horizon horizon_;
  int64_t server_start_ = 0;
  bool is_standby_ = false;
  bool starts_anew_ = false;  // A slot that exists may have changes which cannot be read, or which belong to the past.
  bool has_continued_ = false;  // The stream has been seen to continue where the job was.
  bool streams_during_copy_ = false;
  bool has_disturbed_copy_ = false;  // The stream has ended the last copy, so it rests during the next.

  bool is_streaming_ = false, is_in_transaction_ = false, is_silent_ = false;
  std::optional<Overlap> overlap_;  // It is set while the stream repeats what the job has read.
  uint32_t just_described_ = 0;     // The OID of the table that the previous message has described, or zero.
  Lsn streamed_commit_ = 0;         // Of the transaction that is being sent, also within the overlap.
  std::map<uint32_t, Relation> relations_;
  uint64_t described_ = 0;
  ChangePlace place_;
  StreamMessage message_;
  bool is_begin_postponed_ = false;  // message_ begins the first transaction of the next batch.
};
}  // namespace

std::unique_ptr<Fetcher> SlotLibrary::make_fetcher(Subscription subscription, ReadPosition position,
                                                   size_t batch_bytes) {
  return std::make_unique<ChangeFetcher>(this, std::move(subscription), std::move(position), batch_bytes);
}
}  // namespace rs::postgres
