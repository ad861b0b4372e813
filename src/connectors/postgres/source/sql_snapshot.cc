#include "connectors/postgres/source/sql_snapshot.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/capture/fetcher.h"
#include "connectors/capture/table_review.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
// Cancels the statement of process $0 if another one waits for its lock on a table. On a standby, that may be the
// process that replays the log.
constexpr const char* kCancelIfAwaited = R"(SELECT pg_cancel_backend($0) FROM pg_locks
WHERE CASE WHEN locktype = 'relation' AND NOT granted THEN $0 = ANY (pg_blocking_pids(pid)) END LIMIT 1)";

constexpr const char* kRowFilter = R"(SELECT pg_get_expr(prqual, prrelid) FROM pg_publication_rel
JOIN pg_publication p ON p.oid = prpubid WHERE pubname = $1 AND prrelid = $2::oid)";
}  // namespace

SqlSnapshot::SqlSnapshot(Subscription subscription, NewConnection connection, Links links)
    : subscription_(std::move(subscription)),
      connection_(std::move(connection)),
      links_(std::move(links)),
      reader_(subscription_, connection_, false) {}

StatusOr<std::optional<Lsn>> SqlSnapshot::open() {
  RS_CHECK(reader_pid_ == 0, "a snapshot is opened once");
  if (links_.watcher == nullptr) {
    RS_RETURN_IF_ERROR(begin(""));
    return std::optional<Lsn>(0);
  }
  if (!std::exchange(is_creating_slot_, true)) RS_RETURN_IF_ERROR(create_slot());
  SourceLink& creator = *links_.creator;
  const std::optional<SqlResult> result = creator.wire.await(kReceiveNs);
  if (!result) return std::nullopt;
  RS_RETURN_IF_ERROR(creator.sql.status_of(result->error));
  if (result->rows.size() != 1 || result->rows[0].size() < 3 || parse_lsn(result->rows[0][1]) == 0)
    return creator.sql.unexpected_response();
  RS_RETURN_IF_ERROR(begin(result->rows[0][2]));
  // Any command ends the transaction that has exported the snapshot.
  RS_RETURN_IF_ERROR(
      creator.sql.run(second_ ? "DROP_REPLICATION_SLOT " + quote_name(result->rows[0][0]) : "IDENTIFY_SYSTEM"));
  links_.creator = nullptr;
  second_.reset();
  return std::optional(parse_lsn(result->rows[0][1]));
}

Status SqlSnapshot::create_slot() {
  if (links_.creator == nullptr) {
    links_.creator = &second_.emplace(subscription_, connection_, true);
    RS_RETURN_IF_ERROR(second_->connect());
    RS_ASSIGN_OR_RETURN(pid, second_->process_id());
    links_.command = absl::StrCat("CREATE_REPLICATION_SLOT ", subscription_.slot, "_", pid,
                                  " TEMPORARY LOGICAL pgoutput EXPORT_SNAPSHOT");
  }
  return links_.creator->sql.status_of(links_.creator->wire.send(links_.command, {}));
}

Status SqlSnapshot::begin(const std::string& exported) {
  RS_RETURN_IF_ERROR(reader_.sql.connect());
  RS_RETURN_IF_ERROR(reader_.sql.run("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"));
  // The snapshot ends with the connection that has exported it. The SQLSTATE for that differs between versions.
  const Status imported = exported.empty() ? Ok() : reader_.sql.run("SET TRANSACTION SNAPSHOT " + quote_text(exported));
  if (!imported.ok()) return make_error(ErrorId::kServerAway, report_of(imported).message);
  RS_RETURN_IF_ERROR(reader_.set_for_transaction());
  RS_ASSIGN_OR_RETURN(pid, reader_.process_id());
  reader_pid_ = pid;
  return Ok();
}

// Unlike LOCK TABLE, a query needs no privilege on all columns. A table that has just been dropped is found out later.
StatusOr<std::vector<TableState>> SqlSnapshot::lock(std::span<const TableName> tables) {
  for (const TableName& table : tables) {
    const Status locked = reader_.sql.run("SELECT FROM " + quote_table(table) + " LIMIT 0");
    if (error_id(locked) == ErrorId::kTableNotFollowed)
      return make_error(ErrorId::kServerAway, report_of(locked).message);
    RS_RETURN_IF_ERROR(locked);
  }
  RS_ASSIGN_OR_RETURN(states, SourceCatalog(&reader_.sql).read_tables(subscription_));
  return locked_ = std::move(states);
}

Status SqlSnapshot::start_copy(const SourceTable& table, const std::vector<std::string>& after) {
  return copy(table, after, "");
}

Status SqlSnapshot::start_sample(const SourceTable& table, const TableState& state) {
  locked_ = {state};
  return copy(table, {}, " LIMIT 100");
}

Status SqlSnapshot::copy(const SourceTable& table, const std::vector<std::string>& after, const char* limit) {
  RS_CHECK(reader_pid_ != 0, "the snapshot is open");
  std::string filter;
  if (const TableState* const state = find_table(locked_, table.name); state != nullptr && state->has_row_filter) {
    RS_ASSIGN_OR_RETURN(rows,
                        reader_.sql.query(kRowFilter, {subscription_.publication(), absl::StrCat(state->oid)}, 1));
    if (rows.size() != 1 || rows[0][0].empty()) return reader_.sql.unexpected_response();
    filter = rows[0][0];
  }
  awaits_first_row_ = true;
  copied_ = table.text();
  width_ = table.columns.size();
  return reader_.sql.status_of(
      reader_.wire.send("COPY (" + select_rows(table, after, filter) + limit + ") TO STDOUT", {}));
}

StatusOr<Copied> SqlSnapshot::next_row(Cells* row) {
  // A query may take any time until its first row. TCP's keepalives notice a server that has vanished meanwhile.
  if (awaits_first_row_) {
    const std::optional<SqlResult> started = reader_.wire.await(kReceiveNs);
    if (!started) return Copied::kNothing;
    RS_RETURN_IF_ERROR(status_of_copy(started->error));
    awaits_first_row_ = false;
  }
  const CopyData data = reader_.wire.receive_copy(kReceiveNs);
  RS_RETURN_IF_ERROR(status_of_copy(data.error));
  if (data.has_ended) return Copied::kEnd;
  if (data.bytes.empty()) return Copied::kNothing;
  if (decode_copy_row(&buffer_.assign(data.bytes), row) && (width_ == 0 || row->size() == width_)) return Copied::kRow;
  return make_error(ErrorId::kServerRefused, "PostgreSQL sent a malformed row of " + copied_);
}

Status SqlSnapshot::status_of_copy(const std::optional<SqlError>& error) const {
  const Status status = reader_.sql.status_of(error);
  if (!error || std::ranges::count(kUntranslatableText, error->state) == 0) return status;
  const ErrorReport report = report_of(status);
  return make_error(report.row->id, copied_ + ": " + report.message, report.details);
}

// A single read can do without a second connection, if the server or a pooler has none to spare.
Status SqlSnapshot::yield_locks() {
  if (links_.watcher != nullptr) return cancel_if_awaited(links_.watcher);
  if (can_watch_ && !second_) can_watch_ = second_.emplace(subscription_, connection_, false).sql.connect().ok();
  Status watched = can_watch_ ? cancel_if_awaited(&second_.value()) : Ok();
  if (is_deliberate(watched)) return watched;
  can_watch_ &= watched.ok();
  return Ok();
}

// While a command such as ALTER TABLE waits for the lock of a copy, all writers of the table wait behind it. Closing
// the connection alone would not end a statement that is still sorting.
Status SqlSnapshot::cancel_if_awaited(SourceLink* watcher) const {
  RS_CHECK(reader_pid_ != 0, "only a snapshot holds locks");
  RS_ASSIGN_OR_RETURN(awaited, watcher->sql.query(absl::Substitute(kCancelIfAwaited, reader_pid_), {}, 1));
  if (awaited.empty()) return Ok();
  return deliberate_outage("the job has interrupted its read from PostgreSQL, because another session needs its lock");
}
}  // namespace rs::postgres
