#include "serve/writes/write_transaction.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "io/real/signals.h"
#include "pgwire/replies.h"

namespace rs::serve {
namespace {
Status overtaken(const Status& timeout) {
  return pgwire::sql_error(ErrorId::kWriteConflict, "57014",
                           report_of(timeout).message + ", while other transactions kept changing its rows",
                           "write fewer rows in one transaction, or run it again when the others are quiet");
}

// The database shows one epoch while this lives, as it does anyway in REPEATABLE READ.
class HeldEpoch {
 public:
  explicit HeldEpoch(Database* database) : database_(*database), was_held_(database->holds_epoch()) {
    if (!was_held_) database_.hold_epoch(2 * kMaxStatementNs);
  }
  ~HeldEpoch() {
    if (!was_held_) database_.release_epoch();
  }
  HeldEpoch(const HeldEpoch&) = delete;
  HeldEpoch& operator=(const HeldEpoch&) = delete;

  // The catalog is then that of the result.
  StatusOr<std::shared_ptr<views::Snapshot>> snapshot() {
    RS_RETURN_IF_ERROR(database_.refresh());
    return database_.snapshot();
  }

 private:
  Database& database_;
  const bool was_held_;
};
}  // namespace

Status write_conflict(const std::string& why) {
  return pgwire::sql_error(ErrorId::kWriteConflict, "40001",
                           "another transaction has changed a row or a table that this one writes, and " + why,
                           "run the transaction again");
}

// A statement that writes runs again after a conflict, so only the client's own queries count as readers.
StatusOr<WriteResult> WriteTransaction::run(const Write& write) {
  HeldEpoch held(&database_);
  RS_ASSIGN_OR_RETURN(snapshot, held.snapshot());
  const bool was_read = rows_->was_read;
  StatusOr<WriteResult> result = write.run(&*rows_, {database_.catalog(), *snapshot});
  rows_->was_read = was_read;
  return result;
}

StatusOr<WriteResult> WriteTransaction::add(Write write) {
  constexpr size_t kBytesOfStatement = 200;
  kept_bytes_ += write.bytes + kBytesOfStatement;
  if (kept_bytes_ > 4 * kMostWrittenBytes) return transaction_too_large();
  if (!rows_) database_.pending_rows = &rows_.emplace();
  holds_epoch_ = database_.holds_epoch();
  has_reported_ = true;
  Statement& statement = statements_.emplace_back(std::move(write), WriteResult(), has_marks_ ? rows_->mark() : 0);
  RS_ASSIGN_OR_RETURN(result, run(statement.write));
  kept_bytes_ += result.returned ? result.returned->size() : 0;
  return statement.result = std::move(result);
}

StatusOr<WriteResult> WriteTransaction::add_and_commit(Write write) {
  RS_CHECK(is_empty(), "the statement is a transaction by itself");
  Status status = add(std::move(write)).status();
  has_reported_ = false;
  if (status.ok()) status = send();
  StatusOr<WriteResult> result = status.ok() ? StatusOr<WriteResult>(std::move(statements_[0].result)) : status;
  roll_back();
  return result;
}

Status WriteTransaction::commit() {
  if (is_empty()) return Ok();
  database_.release_epoch();
  const Status status = send();
  roll_back();
  return status;
}

// W2: the transaction moves behind the one that has overtaken it, unless its client could notice that.
Status WriteTransaction::run_again() {
  if (holds_epoch_) return write_conflict("this one is REPEATABLE READ");
  if (rows_->was_read) return write_conflict("this one has run a query since");
  rows_.emplace();
  for (Statement& statement : statements_) {
    RS_ASSIGN_OR_RETURN(result, run(statement.write));
    if (has_reported_ && result != statement.result) return write_conflict("a statement would now have another result");
    statement.result = std::move(result);
  }
  return Ok();
}

// Returns nothing if a row that the transaction replaces has changed.
StatusOr<std::optional<table::Commit>> WriteTransaction::current_commit() {
  HeldEpoch held(&database_);
  RS_ASSIGN_OR_RETURN(snapshot, held.snapshot());
  RS_ASSIGN_OR_RETURN(is_current, rows_->is_current({database_.catalog(), *snapshot}));
  if (!is_current) return std::nullopt;
  return table::Commit{database_.deps().random->next(), snapshot->header().epoch, rows_->changes()};
}

Status WriteTransaction::send() {
  using enum table::CommitReply::Outcome;
  const auto has_same_tables = [this]() -> StatusOr<bool> {
    RS_RETURN_IF_ERROR(database_.refresh());
    return rows_->has_same_tables(database_.catalog());
  };
  for (bool is_repeated = false;; is_repeated = true) {
    if (const Status in_time = database_.check_time(); !in_time.ok()) return is_repeated ? overtaken(in_time) : in_time;
    // The job has no port once its last such table has been dropped.
    RS_ASSIGN_OR_RETURN(has_tables, has_same_tables());
    if (has_tables) RS_RETURN_IF_ERROR(link_.connect());
    RS_ASSIGN_OR_RETURN(commit, has_tables ? current_commit() : std::optional<table::Commit>());
    if (!commit) {
      if (const Status ran = run_again(); !ran.ok()) return database_.check_time().ok() ? ran : overtaken(ran);
      continue;
    }
    if (commit->tables.empty()) return Ok();
    RS_ASSIGN_OR_RETURN(reply, link_.commit(*std::move(commit), has_same_tables));
    if (reply.outcome == kRowTooLong)
      return pgwire::sql_error(ErrorId::kRowRefused, "54000", "a row is longer than half of the job's longest line",
                               "shorten it, or raise --max-line");
    if (reply.outcome == kNoTable) io::nap_ns(10 * kMillisecond);  // The views have yet to show the new script.
    const Status shown = await_epoch(reply.epoch);
    if (reply.outcome != kCommitted) RS_RETURN_IF_ERROR(shown);
    if (reply.outcome != kCommitted) continue;
    if (!shown.ok()) warning_ = "the transaction is committed, but may not be visible yet: " + report_of(shown).message;
    return Ok();
  }
}

Status WriteTransaction::await_epoch(uint64_t epoch) {
  constexpr int64_t kFirstPauseNs = 50'000, kLongestPauseNs = 10 * kMillisecond;
  for (int64_t pause_ns = kFirstPauseNs;; pause_ns = std::min(pause_ns * 3 / 2, kLongestPauseNs)) {
    RS_ASSIGN_OR_RETURN(snapshot, database_.snapshot());
    if (snapshot->header().epoch >= epoch) return Ok();
    snapshot.reset();
    RS_RETURN_IF_ERROR(database_.check_time());
    io::nap_ns(pause_ns);
  }
}

size_t WriteTransaction::mark() {
  has_marks_ = true;
  return statements_.size();
}

void WriteTransaction::roll_back_to(size_t mark) {
  if (mark >= statements_.size()) return;
  rows_->roll_back_to(statements_[mark].mark);
  statements_.resize(mark);
}

void WriteTransaction::roll_back() {
  database_.pending_rows = nullptr;
  rows_.reset();
  statements_.clear();
  kept_bytes_ = 0;
  has_marks_ = false;
}
}  // namespace rs::serve
