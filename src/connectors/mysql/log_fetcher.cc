// Follows the binary log, and copies a table whenever the log cannot tell its rows. The log rests during a copy, which
// shows the tables at the place that the job has reached. See docs/internals/design/mysql.md.
#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "connectors/capture/table_copier.h"
#include "connectors/mysql/exact_snapshot.h"
#include "connectors/mysql/log_progress.h"
#include "connectors/mysql/logged_statements.h"

namespace rs::mysql {
namespace {
using postgres::Fetched;
using postgres::FetchRequest;
using TableStage = postgres::FollowedTable::Stage;
constexpr size_t kMostEntriesAtOnce = 100'000;  // Transactions in other tables do not fill a batch.
constexpr size_t kMostPreparedTransactions = 100'000;

constexpr const char* kStillCommitting = "MySQL has logged a transaction, but has not yet committed it";

Status complete_types(std::span<SourceColumn>) { return Ok(); }  // The log describes them fully.

class LogFetcher final : public postgres::Fetcher {
 public:
  LogFetcher(LogLibrary* library, Subscription subscription, postgres::ReadPosition position, size_t batch_bytes)
      : library_(*library),
        subscription_(std::move(subscription)),
        batch_bytes_(batch_bytes),
        position_(std::move(position)),
        progress_(&position_),
        tables_(&subscription_, &position_),
        builder_(subscription_.inputs, !subscription_.has_events()),
        writer_(subscription_.has_events()
                    ? postgres::make_event_writer(&subscription_, &tables_, &builder_, complete_types)
                    : postgres::make_row_writer(&tables_, &builder_, false)),
        copier_(&tables_, writer_.get(), &position_) {
    RS_CHECK(!subscription_.slot.empty() && batch_bytes > 0, "the tables are followed");
  }
  ~LogFetcher() override { disconnect(); }

  StatusOr<Fetched> fetch(const FetchRequest& request) override {
    Fetched fetched;
    const Status status = advance(request, &fetched);
    if (!status.ok()) {
      disconnect();
      return status;
    }
    fetched.is_caught_up = is_silent_ && has_reached(log_.end);
    fetched.notes = tables_.take_notes();
    return fetched;
  }

 private:
  // A snapshot that waits for the stream to reach the end that the log had after it began.
  struct Opening {
    std::unique_ptr<ExactSnapshot> snapshot;
    std::vector<TableName> locked = {};
    std::vector<TableState> states = {};
    GtidSet visible = {};   // It sees at least these transactions.
    bool may_lack = false;  // It may lack the one that is being read.
    LogPlace end = {};
  };

  bool holds() const { return !subscription_.has_events() && !position_.is_consistent(); }
  bool has_reached(LogPlace place) const { return !is_in_transaction_ && streamed_ >= place; }

  void disconnect() {
    opening_.reset();
    copier_.end();
    upstream_.reset();
    postponed_.reset();
    streamed_ = {};
    is_in_transaction_ = is_silent_ = false;
  }

  Status advance(const FetchRequest& request, Fetched* fetched) {
    if (upstream_ == nullptr) {
      RS_RETURN_IF_ERROR(connect());
    } else if (request.inspects) {
      RS_RETURN_IF_ERROR(opening_ ? opening_->snapshot->yield_locks() : copier_.yield_locks());
      RS_RETURN_IF_ERROR(look_at_log());
    }
    if (!request.reads) return Ok();
    RS_RETURN_IF_ERROR(prepare_copy());
    RS_ASSIGN_OR_RETURN(has_batch, copier_.lsn() != 0 ? copy_rows() : read_log());
    if (!has_batch) return Ok();
    progress_.store();
    fetched->batch = builder_.take(holds(), position_);
    tables_.share();
    return Ok();
  }

  Status look_at_log() {
    RS_ASSIGN_OR_RETURN(log, upstream_->log_state());
    log_ = std::move(log);
    return Ok();
  }

  Status connect() {
    if (!progress_.is_sound())
      return make_error(ErrorId::kStateDamaged, "could not read the job's position in the binary log");
    upstream_ = library_.follow(subscription_);
    RS_RETURN_IF_ERROR(look_at_log());
    const auto needs_past = [this](const postgres::FollowedTable& each) {
      return each.has_rows || subscription_.inputs[each.place].table.capture.skips_copy;
    };
    if (!progress_.has_started() ||
        (position_.lsn != 0 && !tables_.all().empty() && std::ranges::none_of(tables_.all(), needs_past)))
      progress_.start_after(first_gtids(), log_);
    RS_RETURN_IF_ERROR(check_history());
    RS_RETURN_IF_ERROR(review_tables());
    return upstream_->start_stream(progress_.start_stream(log_), ++connections_ << 32);
  }

  // Without a copy, the events begin where the log was when the job was defined.
  GtidSet first_gtids() const {
    for (const postgres::SourceInput& input : subscription_.inputs)
      if (position_.lsn == 0 && !has_lost_changes_ && !input.is_dropped && input.table.capture.skips_copy)
        return GtidSet::parse(input.table.first_gtids).value_or(GtidSet());
    return log_.executed;
  }

  Status check_history() {
    if (const GtidSet purged = log_.purged.without(progress_.finished()); !purged.empty())
      return lose_changes("the server has purged transactions that the job has not read: " + purged.text(),
                          "binlog_expire_logs_seconds must exceed the longest time for which a job is stopped");
    RS_ASSIGN_OR_RETURN(has_all, upstream_->await_executed(progress_.begun()));
    if (has_all) return Ok();
    RS_RETURN_IF_ERROR(look_at_log());
    const GtidSet missing = progress_.begun().without(log_.executed).without(log_.committing);
    if (missing.empty()) return make_error(ErrorId::kServerAway, kStillCommitting);
    const std::string lacking = "lacks transactions that the job has read: " + missing.text();
    if (log_.is_read_only)
      return make_error(ErrorId::kServerAway,
                        "the read-only server " + lacking + "; the job waits until it has them, or is promoted");
    return lose_changes("the server " + lacking,
                        "a failover, a restore, or a crash without sync_binlog=1 can lose transactions");
  }

  // The option stays with a job, but only a loss that the job finds before it has caught up is one that the user has
  // accepted.
  bool accepts_loss() const { return subscription_.skips_missing && !has_caught_up_; }

  // No batch has the forgotten position, so after a crash the job finds the same cause again.
  Status lose_changes(const std::string& how, const std::string& note) {
    if (accepts_loss()) {
      for (size_t index = 0; index < tables_.all().size(); ++index)
        if (tables_[index].stage != TableStage::kLeftOut) tables_.copy_again(index, "");
      progress_.forget();
      has_lost_changes_ = true;
      return postgres::deliberate_outage("DATA_LOSS: " + how + "; the job continues with the tables as they are now");
    }
    return make_error(
        ErrorId::kSourceVanished, "DATA_LOSS: " + how,
        {{"note", note},
         {"next",
          absl::StrCat("add --skip-missing to `rainstorm resume JOB`, or to the command with --state, ",
                       subscription_.has_events()
                           ? "to continue without the missed events; unless the job has copy=none, it then sends "
                             "`reset` and all rows"
                           : "to copy all tables again, and apply what differs from the rows that the job has")}});
  }

  // The log reports every change of a table's definition, so the catalog is read only then.
  Status review_tables() {
    RS_ASSIGN_OR_RETURN(states, upstream_->tables());
    return review(std::move(states));
  }

  Status review(std::vector<TableState> states) {
    keep_column_numbers(tables_.all(), &states);
    RS_RETURN_IF_ERROR(tables_.review({.slot = {.log_end = position_.lsn},
                                       .publication = {.exists = true},
                                       .tables = std::move(states),
                                       .time = place_time(log_.micros),
                                       .has_unchecked_text = true}));
    for (const size_t table : tables_.take_extended()) writer_->add_null_columns(table);
    return Ok();
  }

  // The server sends a transaction before it makes it visible.
  Status await_visible() {
    RS_ASSIGN_OR_RETURN(is_visible, upstream_->await_executed(progress_.begun()));
    return is_visible ? Ok() : make_error(ErrorId::kServerAway, kStillCommitting);
  }

  // A snapshot keeps others from altering its tables, so it begins only when the stream has caught up.
  Status prepare_copy() {
    if (copier_.lsn() != 0 || !position_.has_pending_table() || progress_.has_unfinished()) return Ok();
    if (!opening_ && has_reached(log_.end)) RS_RETURN_IF_ERROR(open_snapshot());
    if (!opening_ || !has_reached(opening_->end)) return Ok();
    Opening opened = *std::exchange(opening_, std::nullopt);
    RS_RETURN_IF_ERROR(review(opened.states));
    for (TableState& state : opened.states) state = *tables_.state_of(state.name);
    position_.history.start = position_.lsn;  // No event has shown a table that has no rows yet, so it needs no reset.
    return copier_.begin(std::move(opened.snapshot), position_.lsn, opened.locked, opened.states);
  }

  // The tables are locked before the end of the log is read, so the stream shows any command that has altered them.
  Status open_snapshot() {
    if (!broken(Variant::kMysqlSnapshotLags)) RS_RETURN_IF_ERROR(await_visible());
    RS_RETURN_IF_ERROR(look_at_log());
    RS_RETURN_IF_ERROR(review_tables());
    Opening opening{std::make_unique<ExactSnapshot>(upstream_->snapshot()), postgres::tables_to_copy(tables_)};
    opening.visible = log_.executed;
    RS_RETURN_IF_ERROR(opening.snapshot->open().status());
    RS_ASSIGN_OR_RETURN(states, opening.snapshot->lock(opening.locked));
    opening.states = std::move(states);
    if (!broken(Variant::kMysqlEndsLogEarly)) RS_RETURN_IF_ERROR(look_at_log());
    opening.end = log_.end;
    opening_ = std::move(opening);
    return Ok();
  }

  // These two return true if a batch is complete.
  StatusOr<bool> copy_rows() {
    is_silent_ = false;
    for (const size_t enough = builder_.bytes() + batch_bytes_; copier_.lsn() != 0 && builder_.bytes() < enough;) {
      RS_ASSIGN_OR_RETURN(has_row, copier_.step());
      if (!has_row) break;
    }
    return true;
  }

  StatusOr<bool> read_log() {
    if (const std::optional<LogEntry> begin = std::exchange(postponed_, std::nullopt))
      RS_RETURN_IF_ERROR(take_entry(*begin));
    for (size_t count = 0; count < kMostEntriesAtOnce; ++count) {
      const StatusOr<const LogEntry*> entry = upstream_->receive(count == 0 || is_in_transaction_);
      if (error_id(entry.status()) == ErrorId::kSourceVanished)
        return lose_changes(report_of(entry.status()).message, "a replica may still have an intact log");
      RS_RETURN_IF_ERROR(entry.status());
      is_silent_ = *entry == nullptr;
      if (is_silent_) break;
      if ((*entry)->kind == LogEntry::Kind::kBegin && builder_.has_versions() && !holds()) {
        postponed_ = **entry;
        break;
      }
      RS_RETURN_IF_ERROR(take_entry(**entry));
      if (builder_.bytes() >= (is_in_transaction_ ? 2 : 1) * batch_bytes_) break;
      if (is_in_transaction_) continue;
      has_caught_up_ |= has_reached(log_.end);
      if ((builder_.is_holding() && !holds()) || (has_reached(log_.end) && position_.has_pending_table())) break;
    }
    return !is_in_transaction_ || builder_.bytes() >= 2 * batch_bytes_;
  }

  Status take_entry(const LogEntry& entry) {
    using enum LogEntry::Kind;
    if (entry.kind == kBegin) return begin_transaction(entry);
    if (entry.kind == kCommit && !is_repeated_) progress_.commit();
    if (entry.kind == kCommit) is_in_transaction_ = is_repeated_ = false;
    if (!is_in_transaction_) streamed_ = entry.place;
    if (entry.kind == kProgress || entry.kind == kCommit || (is_in_transaction_ && is_repeated_)) return Ok();
    if (entry.kind == kUnreadable) return take_unreadable(entry.relation, entry.fault);
    if (entry.statement.kind == Statement::Kind::kXaBegin && entry.kind == kStatement)
      return begin_xa(entry.statement.xid);
    const uint32_t oid = entry.kind == kChange ? entry.relation->oid : 0;
    if (progress_.was_taken(oid)) return Ok();
    RS_RETURN_IF_ERROR(entry.kind == kChange ? take_change(*entry.relation, entry.change)
                                             : take_statement(entry.statement));
    progress_.take(oid);
    return Ok();
  }

  Status begin_transaction(const LogEntry& entry) {
    const LogProgress::Verdict verdict = progress_.begin(entry.gtid, entry.commit_micros);
    if (verdict == LogProgress::Verdict::kDiverged)
      return lose_changes("the server has another transaction in the place of the last that the job has read",
                          "a server that was restored, or has crashed without sync_binlog=1, uses its GTIDs again");
    is_in_transaction_ = true;
    is_repeated_ = verdict == LogProgress::Verdict::kRepeated;
    is_xa_ = false;
    if (opening_) opening_->may_lack |= !opening_->visible.contains(entry.gtid);
    return Ok();
  }

  // False if the job leaves the table out, or if its first copy is still to come and will show the change.
  bool needs_changes_of(uint32_t oid) {
    const std::vector<size_t>& indexes = tables_.with_oid(oid);
    return indexes.empty() ? subscription_.has_events() : std::ranges::any_of(indexes, [this](size_t index) {
      return tables_[index].stage != TableStage::kLeftOut &&
             (tables_[index].has_rows || tables_.input_of(index).table.capture.skips_copy);
    });
  }

  Status take_change(const Relation& relation, const postgres::StreamMessage& change) {
    if (is_xa_) {
      prepared_.erase(xid_);
      return take_unreadable(&relation, "was changed in an XA transaction");
    }
    if (opening_ && opening_->may_lack && !opening_->snapshot->add_change(relation, change)) opening_.reset();
    if (!needs_changes_of(relation.oid)) return Ok();
    note_events_of(relation.oid);
    return writer_->add_change(relation, change, progress_.place());
  }

  // All inputs that follow a table get its events, so the copy of each must begin with a reset.
  void note_events_of(uint32_t oid) {
    if (!subscription_.has_events() || tables_.with_oid(oid).size() < 2) return;
    for (const size_t index : std::vector(tables_.with_oid(oid)))
      if (!tables_[index].has_rows) tables_.edit(index).has_rows = true;
  }

  // A copy makes up for any change of a row, but not for an event. Without a relation, it may concern any table.
  Status take_unreadable(const Relation* relation, const std::string& fault) {
    const bool stops = (subscription_.has_events() || is_xa_) && !accepts_loss();
    const char* const note =
        is_xa_ ? "the log has such changes before it is known whether they are committed, so the job cannot follow them"
               : "a session keeps the settings that the server had when it connected, and may set its own";
    opening_.reset();
    if (stops && relation != nullptr && needs_changes_of(relation->oid))
      return lose_changes("table " + relation->name.text() + " " + fault, note);
    for (size_t index = 0; index < tables_.all().size(); ++index) {
      const SourceTable& table = tables_[index].table;
      if (table.oid == 0 || (relation != nullptr && table.oid != relation->oid) || !needs_changes_of(table.oid))
        continue;
      if (stops) return lose_changes(table.text() + " " + fault, note);
      tables_.copy_again(index, fault);
    }
    return Ok();
  }

  Status begin_xa(const std::string& xid) {
    if (prepared_.size() >= kMostPreparedTransactions) prepared_.clear();
    prepared_.insert(xid_ = xid);
    is_xa_ = true;
    return Ok();
  }

  Status take_statement(Statement statement) {
    if (statement.kind == Statement::Kind::kXaCommit) return commit_xa(statement.xid);
    if (log_.folds_names) fold_names(&statement);
    if (!concerns(statement, subscription_)) return Ok();
    opening_.reset();
    RS_RETURN_IF_ERROR(await_visible());
    RS_RETURN_IF_ERROR(review_tables());
    if (statement.kind == Statement::Kind::kTruncate && !needs_changes_of(oid_of(statement.tables.at(0)))) return Ok();
    return apply_statement(statement, progress_.place(), &tables_, writer_.get());
  }

  Status commit_xa(const std::string& xid) {
    if (prepared_.erase(xid) > 0) return Ok();
    opening_.reset();
    for (size_t index = 0; index < tables_.all().size(); ++index)
      if (tables_[index].stage != TableStage::kLeftOut)
        tables_.copy_after_upkeep(index, "may have been changed by an XA transaction");
    return Ok();
  }

  LogLibrary& library_;
  const Subscription subscription_;
  const size_t batch_bytes_;
  postgres::ReadPosition position_;  // It includes the lines in builder_, which an outage therefore does not drop.
  LogProgress progress_;
  postgres::FollowedTables tables_;
  postgres::BatchBuilder builder_;
  const std::unique_ptr<postgres::ChangeWriter> writer_;
  postgres::TableCopier copier_;

  std::unique_ptr<Upstream> upstream_;
  uint64_t connections_ = 0;
  LogState log_;       // As of the last look.
  LogPlace streamed_;  // The stream has sent all transactions before it.
  std::optional<Opening> opening_;
  std::optional<LogEntry> postponed_;  // It begins the first transaction of the next batch.
  bool has_caught_up_ = false, has_lost_changes_ = false;
  bool is_in_transaction_ = false, is_silent_ = false;
  bool is_repeated_ = false, is_xa_ = false;  // Of that transaction.
  std::string xid_;
  std::set<std::string> prepared_;  // The XA transactions that are known to have changed no followed table.
};
}  // namespace

std::unique_ptr<postgres::Fetcher> LogLibrary::make_fetcher(Subscription subscription, postgres::ReadPosition position,
                                                            size_t batch_bytes) {
  return std::make_unique<LogFetcher>(this, std::move(subscription), std::move(position), batch_bytes);
}
}  // namespace rs::mysql
