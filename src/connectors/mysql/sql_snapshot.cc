#include "connectors/mysql/sql_snapshot.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/capture/fetcher.h"
#include "connectors/capture/table_review.h"
#include "connectors/mysql/catalog.h"

namespace rs::mysql {
namespace {
// Returns a row if a session waits for a table that the connection $0 has locked.
constexpr const char* kAwaitedLocks = R"(SELECT 1 FROM performance_schema.metadata_locks waiting
JOIN performance_schema.metadata_locks held USING (object_type, object_schema, object_name)
WHERE object_type = 'TABLE' AND waiting.lock_status = 'PENDING' AND held.owner_thread_id = ps_thread_id($0) LIMIT 1)";

// The server uses the index for this form, but not for a comparison of two rows.
std::string keys_after(const postgres::SourceTable& table, const std::vector<std::string>& after) {
  std::string condition;
  for (size_t part = after.size(); part-- > 0;) {
    const SourceColumn& column = table.columns[table.key[part]];
    const std::string name = quoted_name(column.name), value = key_literal(column, after[part]);
    condition =
        absl::StrCat(name, " > ", value,
                     condition.empty() ? "" : absl::StrCat(" OR ", name, " = ", value, " AND (", condition, ")"));
  }
  return condition;
}
}  // namespace

std::string from_clause(const postgres::SourceTable& table) {
  return " FROM " + (table.query.empty() ? quoted_table(table.name) : "(" + table.query + "\n) AS q");
}

SqlSnapshot::SqlSnapshot(Subscription subscription, Dial dial, Session* watcher)
    : subscription_(std::move(subscription)), dial_(std::move(dial)), watcher_(watcher) {}

StatusOr<std::optional<postgres::Lsn>> SqlSnapshot::open() {
  RS_CHECK(reader_ == nullptr, "a snapshot is opened once");
  RS_ASSIGN_OR_RETURN(session,
                      watcher_ != nullptr ? watcher_->open_another(dial_) : Session::open(subscription_, dial_));
  reader_ = std::move(session);
  RS_ASSIGN_OR_RETURN(id, reader_->query_row("SELECT CONNECTION_ID()", 1));
  if (!absl::SimpleAtoi(id[0], &reader_id_)) return reader_->unexpected_response();
  RS_RETURN_IF_ERROR(reader_->run("START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY"));
  return std::optional<postgres::Lsn>(0);
}

// The catalog is not part of a snapshot, but it cannot change for the locked tables.
StatusOr<std::vector<postgres::TableState>> SqlSnapshot::lock(std::span<const postgres::TableName> tables) {
  for (const postgres::TableName& table : tables) {
    const Status locked = reader_->run("SELECT 1 FROM " + quoted_table(table) + " LIMIT 0");
    if (server_error_number(locked) == kNoSuchTable) return make_error(ErrorId::kServerAway, report_of(locked).message);
    RS_RETURN_IF_ERROR(locked);
  }
  RS_ASSIGN_OR_RETURN(states, read_tables(watcher_, subscription_));
  locked_ = std::move(states);
  return locked_;
}

Status SqlSnapshot::start_copy(const postgres::SourceTable& table, const std::vector<std::string>& after) {
  const postgres::TableState* const state = postgres::find_table(locked_, table.name);
  is_ordered_ = state != nullptr && state->has_ordered_key;
  if (!is_ordered_) return start(table, "");
  const std::string order = absl::StrJoin(
      table.key_names(), ", ", [](std::string* out, const std::string& name) { out->append(quoted_name(name)); });
  return start(table, " FORCE INDEX (PRIMARY)" + (after.empty() ? "" : " WHERE " + keys_after(table, after)) +
                          " ORDER BY " + order);
}

Status SqlSnapshot::start_sample(const postgres::SourceTable& table) { return start(table, " LIMIT 100"); }

Status SqlSnapshot::start(const postgres::SourceTable& table, const std::string& clauses) {
  columns_ = table.columns;
  buffers_.resize(columns_.size());
  const std::string values = absl::StrJoin(
      columns_, ", ", [](std::string* out, const SourceColumn& column) { out->append(selected(column)); });
  return reader_->start_query("SELECT " + values + from_clause(table) + clauses);
}

// A query may take any time until its first row. TCP's keepalives notice a server that has vanished meanwhile.
StatusOr<Copied> SqlSnapshot::next_row(Cells* row) {
  RS_ASSIGN_OR_RETURN(copied, reader_->next_row(row));
  if (copied != Copied::kRow) return copied;
  if (row->size() != columns_.size()) return reader_->unexpected_response();
  for (size_t i = 0; i < columns_.size(); ++i)
    if (Cell& cell = (*row)[i]; cell.kind == Cell::Kind::kText)
      cell = spell_printed(columns_[i], cell.text, &buffers_[i]);
  return is_ordered_ ? Copied::kRow : Copied::kUnorderedRow;
}

// While a command such as ALTER TABLE waits for the lock of a copy, all users of the table wait behind it. The job
// does without this if it may not look.
Status SqlSnapshot::yield_locks() {
  if (can_watch_ && watcher_ == nullptr) {
    own_watcher_ = reader_->open_another(dial_).value_or(nullptr);
    watcher_ = own_watcher_.get();
  }
  if (!can_watch_ || watcher_ == nullptr) return Ok();
  const StatusOr<std::vector<Session::Row>> awaited = watcher_->query(absl::Substitute(kAwaitedLocks, reader_id_), 1);
  can_watch_ = awaited.ok();
  if (!awaited.ok())
    return server_error_number(awaited.status()) != 0 || own_watcher_ != nullptr ? Ok() : awaited.status();
  if (awaited->empty()) return Ok();
  return postgres::deliberate_outage(
      "the job has interrupted its read from MySQL, because another session needs its lock");
}
}  // namespace rs::mysql
