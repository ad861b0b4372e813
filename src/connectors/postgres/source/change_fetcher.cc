// Copies the tables from a snapshot, and then follows the slot. The job replaces rows by their key, so it is harmless
// to send a change twice, or one that the copy has seen, provided that the job holds all of it back until the stream
// has caught up (ReadPosition::held_until).
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "connectors/postgres/source/batch_builder.h"
#include "connectors/postgres/source/fetcher.h"

namespace rs::postgres {
namespace {
constexpr size_t kMostMessagesAtOnce = 100'000;  // Messages without rows do not fill a batch.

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
    const Status status = advance(request, &fetched);
    if (status.ok()) return fetched;
    upstream_.reset();
    return status;
  }

 private:
  enum class Phase { kBeforeSnapshot, kBeforeCopy, kCopying, kBeforeStream, kStreaming };

  bool is_copied() const { return position_.copied_tables == subscription_.tables.size(); }
  bool holds() const { return !is_copied() || position_.lsn < position_.held_until; }

  Status advance(const FetchRequest& request, Fetched* fetched) {
    if (upstream_ == nullptr) RS_RETURN_IF_ERROR(connect());
    if (request.inspects && phase_ == Phase::kStreaming) RS_RETURN_IF_ERROR(upstream_->confirm(request.durable));
    if (request.inspects) RS_RETURN_IF_ERROR(inspect());
    if (request.reads && phase_ == Phase::kBeforeSnapshot) RS_RETURN_IF_ERROR(open_snapshot(fetched));
    fetched->held_bytes = slot_.held_bytes;
    if (!request.reads || phase_ == Phase::kBeforeSnapshot) return Ok();
    RS_ASSIGN_OR_RETURN(has_batch, is_copied() ? read_stream() : read_copy());
    if (has_batch) fetched->batch = builder_.take(holds(), position_);
    return Ok();
  }

  // A slot that exists is never dropped here, since a later incarnation may depend on it.
  Status connect() {
    if (subscription_.is_temporary && position_.lsn != 0) start_over();
    upstream_ = library_.open(subscription_);
    RS_RETURN_IF_ERROR(upstream_->connect());
    RS_RETURN_IF_ERROR(inspect());
    if (slot_.exists && (subscription_.is_temporary || slot_.confirmed == 0))
      return make_error(ErrorId::kServerAway,
                        "an earlier session still uses the replication slot " + subscription_.slot);
    if (position_.lsn == 0) position_.lsn = slot_.confirmed;
    phase_ = is_copied() ? Phase::kBeforeStream : Phase::kBeforeSnapshot;
    is_in_transaction_ = false;
    return Ok();
  }

  // A temporary slot has ended with its connection. A new copy replaces the rows, and the job sees the difference.
  void start_over() {
    position_ = {.versions = std::vector<TableVersion>(subscription_.tables.size())};
    for (size_t table = 0; table < subscription_.tables.size(); ++table) builder_.clear(table);
  }

  Status inspect() {
    RS_ASSIGN_OR_RETURN(seen, upstream_->inspect());
    slot_ = seen.slot;
    RS_RETURN_IF_ERROR(check_slot());
    RS_CHECK(seen.tables.size() <= position_.versions.size(), "each table has a version");
    for (size_t i = 0; i < seen.tables.size(); ++i) {
      RS_ASSIGN_OR_RETURN(version, check_unchanged(subscription_.tables[i], position_.versions[i], seen.tables[i]));
      // Nothing has been read before the first snapshot, so a rewrite until then is harmless.
      if (position_.held_until != 0) position_.versions[i] = std::move(version);
    }
    return Ok();
  }

  Status check_slot() const {
    if (position_.lsn == 0 && !slot_.is_lost) return Ok();
    std::string how;
    if (!slot_.exists) how = "no longer exists";
    if (slot_.is_lost) how = "has lost changes, because the server has removed their WAL";
    if (slot_.confirmed > position_.lsn && how.empty() && !broken(Variant::kPostgresSlotUnchecked))
      how = "is beyond the job's position: it was created again, or used by a copy of the job";
    if (slot_.log_end < position_.lsn && how.empty()) how = "belongs to a server that has lost transactions";
    if (how.empty()) return Ok();
    return make_error(ErrorId::kSourceVanished, "DATA_LOSS: the replication slot " + subscription_.slot + " " + how,
                      {{"next", "start over with --fresh, or submit the job again"}});
  }

  Status open_snapshot(Fetched* fetched) {
    const bool creates = position_.lsn == 0;
    RS_ASSIGN_OR_RETURN(
        lsn, upstream_->open_snapshot(creates ? Upstream::Snapshot::kOfNewSlot : Upstream::Snapshot::kOfNow));
    fetched->awaits_transactions = !lsn;
    if (!lsn) return Ok();
    if (creates) position_.lsn = *lsn;
    position_.held_until = broken(Variant::kPostgresReleasesEarly) ? position_.lsn : *lsn;
    phase_ = Phase::kBeforeCopy;
    return inspect();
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
    if (phase_ == Phase::kBeforeStream) {
      RS_RETURN_IF_ERROR(upstream_->start_stream(position_.lsn));
      phase_ = Phase::kStreaming;
      RS_RETURN_IF_ERROR(inspect());  // From now on, nobody else can move the slot.
    }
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

  Status take_message() {
    using Kind = StreamMessage::Kind;
    if (message_.kind == Kind::kKeepalive) {
      if (!is_in_transaction_) position_.lsn = std::max(position_.lsn, message_.lsn);
      return Ok();
    }
    if (is_in_transaction_ == (message_.kind == Kind::kBegin)) return malformed_stream();
    if (message_.kind == Kind::kBegin) position_.held_until = std::max(position_.held_until, message_.lsn + 1);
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
  bool is_in_transaction_ = false;
  SlotState slot_;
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
