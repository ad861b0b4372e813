// Copies the tables from a snapshot, and then follows the slot. The job replaces rows by their key, so it is harmless
// to send a change twice, or one that the copy has seen, provided that the job holds all of it back until the stream
// has caught up (ReadPosition::held_until).
#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "connectors/postgres/advice.h"
#include "connectors/postgres/source/batch_builder.h"
#include "connectors/postgres/source/fetcher.h"
#include "connectors/postgres/source/partitions.h"

namespace rs::postgres {
namespace {
constexpr size_t kMostMessagesAtOnce = 100'000;  // Messages without rows do not fill a batch.
constexpr const char* kLostTransactions = "belongs to a server that has lost transactions";

class ChangeFetcher final : public Fetcher {
 public:
  ChangeFetcher(SourceLibrary* library, Subscription subscription, ReadPosition position, size_t batch_bytes)
      : library_(*library),
        subscription_(std::move(subscription)),
        batch_bytes_(batch_bytes),
        position_(std::move(position)),
        builder_(&subscription_.tables, holds()) {
    RS_CHECK(!subscription_.slot.empty() && batch_bytes > 0, "the tables are followed");
    position_.versions.resize(subscription_.tables.size());
  }

  StatusOr<Fetched> fetch(const FetchRequest& request) override {
    Fetched fetched;
    Status status = advance(request, &fetched);
    if (status.ok()) return fetched;
    // Some versions of the server end the stream if the publication is gone. The catalog tells why.
    if (error_id(status) == ErrorId::kTableNotFollowed && phase_ == Phase::kStreaming)
      if (const Status cause = inspect(); !cause.ok()) status = cause;
    phase_ = Phase::kBeforeSnapshot;
    upstream_.reset();
    return status;
  }

 private:
  enum class Phase { kBeforeSnapshot, kBeforeCopy, kCopying, kBeforeStream, kStreaming };

  bool is_copied() const { return position_.copied_tables == subscription_.tables.size(); }
  bool has_copied_rows() const { return position_.copied_tables > 0 || !position_.last_key.empty(); }
  bool holds() const { return !is_copied() || position_.lsn < position_.held_until; }

  Status advance(const FetchRequest& request, Fetched* fetched) {
    if (upstream_ == nullptr) RS_RETURN_IF_ERROR(connect());
    if (request.inspects) RS_RETURN_IF_ERROR(inspect());
    // A slot that has moved past the overlap could no longer show that the logs have diverged.
    if (request.inspects && phase_ == Phase::kStreaming)
      RS_RETURN_IF_ERROR(upstream_->confirm(overlap_ ? 0 : request.durable));
    if (request.reads && phase_ == Phase::kBeforeSnapshot) RS_RETURN_IF_ERROR(open_snapshot(fetched));
    fetched->held_bytes = slot_.held_bytes;
    if (!request.reads || phase_ == Phase::kBeforeSnapshot) return Ok();
    RS_ASSIGN_OR_RETURN(has_batch, is_copied() ? read_stream() : read_copy());
    if (has_batch) fetched->batch = builder_.take(holds(), position_);
    return Ok();
  }

  // A slot that exists is never dropped here, since a later incarnation may depend on it.
  Status connect() {
    if (subscription_.is_temporary) position_.lsn = 0;  // The slot has ended with its connection.
    copies_all_ |= position_.lsn == 0 || !has_copied_rows();
    upstream_ = library_.open(subscription_);
    const bool sets_tables = subscription_.has_other_tables && !has_set_tables_;
    RS_RETURN_IF_ERROR(upstream_->connect(sets_tables ? &position_.history.publication : nullptr));
    has_set_tables_ = true;
    RS_RETURN_IF_ERROR(inspect());
    if (slot_.exists && (subscription_.is_temporary || slot_.confirmed == 0))
      return make_error(ErrorId::kServerAway,
                        "an earlier session still uses the replication slot " + subscription_.slot);
    if (position_.lsn == 0) position_.lsn = slot_.confirmed;
    phase_ = is_copied() && !copies_all_ ? Phase::kBeforeStream : Phase::kBeforeSnapshot;
    is_in_transaction_ = false;
    parent_.reset();
    return check_snapshot();
  }

  // Neither the slot nor a later transaction may be able to show that the server still has what the last snapshot saw.
  Status check_snapshot() {
    const History& history = position_.history;
    const Lsn proven = std::max(slot_.confirmed, history.last.value_or(CommitMark()).lsn);
    if (copies_all_ || proven >= history.snapshot || history.server_start == server_start_) return Ok();
    return copy_again("PostgreSQL was restarted during a copy");
  }

  // The position stays as it is until the next snapshot, so after a crash the job finds the same cause again.
  Status copy_again(const std::string& cause) {
    RS_CHECK(!copies_all_, "nothing is compared before a complete copy");
    copies_all_ = true;
    return deliberate_outage(cause + ", so the job copies its tables again");
  }

  Status inspect() {
    RS_ASSIGN_OR_RETURN(seen, upstream_->inspect(position_.versions));
    RS_CHECK(seen.tables.size() == position_.versions.size(), "each table has a version");
    slot_ = seen.slot;
    server_start_ = seen.server_start;
    RS_RETURN_IF_ERROR(check_slot());
    std::vector<TableVersion> versions;
    for (size_t i = 0; i < seen.tables.size(); ++i) {
      // Whatever has happened to the rows before a complete copy is harmless.
      const TableVersion before = copies_all_ ? TableVersion() : position_.versions[i];
      RS_ASSIGN_OR_RETURN(version, check_unchanged(subscription_.tables[i], before, seen.tables[i]));
      versions.push_back(std::move(version));
    }
    RS_RETURN_IF_ERROR(check_not_nested(subscription_.tables, seen.tables));
    RS_RETURN_IF_ERROR(check_publication(seen.publication));
    if (copies_all_) return Ok();
    RS_RETURN_IF_ERROR(check_partitions(seen.tables));
    position_.versions = std::move(versions);
    position_.history.links = links_of(position_.versions, seen.tables);
    position_.history.publication = seen.publication.version;
    return Ok();
  }

  Status check_publication(const PublicationState& now) {
    const int64_t before = copies_all_ ? 0 : position_.history.publication;
    if (!slot_.exists || (now.is_complete && (before == 0 || before == now.version))) return Ok();
    // It may have withheld changes for a time.
    if (now.is_complete) return copy_again("the publication " + subscription_.slot + " was altered");
    return table_changed(subscription_.tables[0],
                         "may have changes that the server has not sent, because the publication " +
                             subscription_.slot + " was altered or dropped");
  }

  Status check_partitions(const std::vector<TableState>& states) {
    const bool knows_links = position_.history.publication != 0;
    const std::vector<int64_t> links = knows_links ? position_.history.links : links_of(position_.versions, states);
    for (size_t i = 0; i < states.size(); ++i) {
      const SourceTable& table = subscription_.tables[i];
      if (!table.is_partitioned || position_.versions[i].columns.empty()) continue;
      const std::string change = unreported_change(position_.versions[i], links, states[i]);
      if (!change.empty()) return copy_again(table.text() + " " + change);
    }
    return Ok();
  }

  // Before the first change in a partition, the stream describes the followed table and then the partition. This alone
  // shows a partition that has come and gone between two looks at the catalog.
  Status check_streamed_partition() {
    if (message_.kind == StreamMessage::Kind::kOther) return Ok();
    const std::optional<size_t> parent = std::exchange(parent_, std::nullopt);
    if (message_.kind != StreamMessage::Kind::kRelation) return Ok();
    const uint32_t oid = message_.tables.at(0);
    const auto table = std::ranges::find(subscription_.tables, oid, &SourceTable::oid);
    if (table != subscription_.tables.end()) {
      if (table->is_partitioned) parent_ = static_cast<size_t>(table - subscription_.tables.begin());
      return Ok();
    }
    if (!parent || has_file(position_.versions[*parent], oid)) return Ok();
    RS_RETURN_IF_ERROR(inspect());
    if (has_file(position_.versions[*parent], oid)) return Ok();
    return copy_again(subscription_.tables[*parent].text() + " has lost a partition");
  }

  Status check_slot() const {
    if (position_.lsn == 0 && !slot_.is_lost) return Ok();
    std::string how;
    if (!slot_.exists) how = "no longer exists";
    if (slot_.is_lost) how = "has lost changes, because the server has removed their WAL";
    if (slot_.confirmed > position_.lsn && how.empty() && !broken(Variant::kPostgresSlotUnchecked))
      how = "is beyond the job's position: it was created again, or used by a copy of the job";
    const Lsn last = position_.history.last.value_or(CommitMark()).lsn;
    if (slot_.log_end < std::max(position_.lsn, last) && how.empty()) how = kLostTransactions;
    return how.empty() ? Ok() : data_loss(how);
  }

  Status data_loss(const std::string& how) const {
    return make_error(ErrorId::kSourceVanished, "DATA_LOSS: the replication slot " + subscription_.slot + " " + how,
                      {{"next", kStartOver}});
  }

  Status open_snapshot(Fetched* fetched) {
    const bool creates = position_.lsn == 0;
    RS_ASSIGN_OR_RETURN(
        lsn, upstream_->open_snapshot(creates ? Upstream::Snapshot::kOfNewSlot : Upstream::Snapshot::kOfNow));
    fetched->awaits_transactions = !lsn;
    if (!lsn) return Ok();
    if (std::exchange(copies_all_, false)) start_over(*lsn);
    position_.held_until = broken(Variant::kPostgresReleasesEarly) ? position_.lsn : *lsn;
    position_.history.snapshot = *lsn;
    position_.history.server_start = server_start_;
    phase_ = Phase::kBeforeCopy;
    return inspect();
  }

  // The new copy replaces all rows, and the job sees the difference. Earlier transactions are skipped, because they may
  // have written to partitions that are gone.
  void start_over(Lsn snapshot) {
    RS_CHECK(snapshot != 0 && phase_ == Phase::kBeforeSnapshot, "a snapshot has just been opened");
    for (size_t table = 0; table < subscription_.tables.size() && has_copied_rows(); ++table) builder_.clear(table);
    position_ = {.lsn = snapshot,
                 .versions = std::vector<TableVersion>(subscription_.tables.size()),
                 .history = {.last = CommitMark(), .copied_at = snapshot}};
  }

  // Both return true if a batch is complete.
  StatusOr<bool> read_copy() {
    while (!is_copied() && builder_.bytes() < batch_bytes_) {
      const size_t table = position_.copied_tables;
      if (phase_ == Phase::kBeforeCopy) RS_RETURN_IF_ERROR(upstream_->start_copy(table, position_.last_key));
      phase_ = Phase::kCopying;
      RS_ASSIGN_OR_RETURN(row, upstream_->receive(true));
      if (!row) return false;
      position_.last_key.clear();
      if (row->empty()) {
        ++position_.copied_tables;
        phase_ = is_copied() ? Phase::kBeforeStream : Phase::kBeforeCopy;
        continue;
      }
      RS_RETURN_IF_ERROR(take_copied_row(subscription_.tables[table], *row, &buffer_, &cells_));
      builder_.add_row(table, cells_);
      for (const uint32_t column : subscription_.tables[table].key)
        position_.last_key.emplace_back(cells_[column].text);
    }
    return true;
  }

  StatusOr<bool> read_stream() {
    if (phase_ == Phase::kBeforeStream) RS_RETURN_IF_ERROR(start_stream());
    RS_CHECK(phase_ == Phase::kStreaming && position_.lsn != 0, "the stream follows the copy");
    for (size_t count = 0; count < kMostMessagesAtOnce; ++count) {
      RS_ASSIGN_OR_RETURN(bytes, upstream_->receive(count == 0 || is_in_transaction_));
      if (!bytes) break;
      if (!decode_stream_message(*bytes, &message_)) return malformed_stream();
      RS_RETURN_IF_ERROR(take_message());
      if (builder_.bytes() >= (is_in_transaction_ ? 2 : 1) * batch_bytes_) return true;
      if (builder_.is_holding() && !holds()) return true;
    }
    return !is_in_transaction_;
  }

  Status start_stream() {
    RS_CHECK(is_copied() && !copies_all_, "the stream follows a complete copy");
    const auto start = [this] { return std::max(slot_.confirmed, position_.history.copied_at); };
    RS_RETURN_IF_ERROR(upstream_->start_stream(start()));
    phase_ = Phase::kStreaming;
    RS_RETURN_IF_ERROR(inspect());  // From now on, nobody else can move the slot.
    // The slot may fall back when the server restarts, and nothing is known about the transactions before this place.
    if (!position_.history.last) position_.history.copied_at = start();
    overlap_.emplace(start(), position_.lsn, position_.history.last);
    return Ok();
  }

  Status take_message() {
    using Kind = StreamMessage::Kind;
    RS_RETURN_IF_ERROR(check_streamed_partition());
    if (overlap_) {
      const Overlap::Verdict verdict = overlap_->take(message_);
      if (verdict == Overlap::Verdict::kDiverged) return data_loss(kLostTransactions);
      // The server describes a table only once in a session.
      if (verdict == Overlap::Verdict::kOpen)
        return message_.kind == Kind::kRelation ? builder_.add_message(message_) : Ok();
      position_.history.last = overlap_->last();
      overlap_.reset();
    }
    if (message_.kind == Kind::kKeepalive) {
      if (!is_in_transaction_) position_.lsn = std::max(position_.lsn, message_.lsn);
      return Ok();
    }
    if (is_in_transaction_ == (message_.kind == Kind::kBegin)) return malformed_stream();
    if (message_.kind == Kind::kBegin) {
      position_.held_until = std::max(position_.held_until, message_.lsn + 1);
      position_.history.last = CommitMark{message_.lsn, message_.time};
    }
    if (message_.kind == Kind::kCommit) position_.lsn = std::max(position_.lsn, message_.lsn);
    is_in_transaction_ = message_.kind != Kind::kCommit;
    return builder_.add_message(message_);
  }

  SourceLibrary& library_;
  const Subscription subscription_;
  const size_t batch_bytes_;
  ReadPosition position_;  // It includes the lines in builder_, which an outage therefore does not drop.
  BatchBuilder builder_;
  std::unique_ptr<Upstream> upstream_;
  Phase phase_ = Phase::kBeforeSnapshot;
  bool is_in_transaction_ = false, has_set_tables_ = false;
  bool copies_all_ = false;         // The next snapshot begins a complete copy.
  std::optional<Overlap> overlap_;  // It is set while the stream repeats what the job has read.
  std::optional<size_t> parent_;    // The partitioned table that the previous message has described.
  SlotState slot_;
  int64_t server_start_ = 0;
  StreamMessage message_;
  std::string buffer_;
  Cells cells_;
};
}  // namespace

std::unique_ptr<Fetcher> make_change_fetcher(SourceLibrary* library, Subscription subscription, ReadPosition position,
                                             size_t batch_bytes) {
  return std::make_unique<ChangeFetcher>(library, std::move(subscription), std::move(position), batch_bytes);
}
}  // namespace rs::postgres
