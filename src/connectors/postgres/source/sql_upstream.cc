#include "connectors/postgres/source/sql_upstream.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/external/backoff.h"
#include "connectors/external/external.h"
#include "connectors/postgres/source/fetcher.h"
#include "connectors/postgres/source/partitions.h"
#include "connectors/postgres/source/publication.h"
#include "connectors/postgres/source/row_lines.h"
#include "connectors/postgres/source/source_catalog.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
constexpr int64_t kReceiveNs = 500 * kMillisecond;
constexpr size_t kSourceSampleBytes = 64u << 10;

// A copy waits for the job as long as it must. A wait for a lock becomes an outage, which the job shows. A commit does
// not keep its locks while it waits for a standby.
constexpr const char* kSessionLimits[][2] = {
    {"statement_timeout", "0"},      {"idle_in_transaction_session_timeout", "0"},
    {"idle_session_timeout", "0"},   {"transaction_timeout", "0"},
    {"lock_timeout", "2s"},          {"jit", "off"},
    {"synchronous_commit", "local"}, {"default_transaction_read_only", "off"}};

// The arguments are the name of a setting, which old servers may lack, its value, and whether it is local.
constexpr const char* kSetSetting = "CASE WHEN current_setting('$0', true) <> '' THEN set_config('$0', '$1', $2) END";

// The arguments are the name of the slot and a condition. The result has one row, with nulls if there is no such slot.
constexpr const char* kServerState = R"(SELECT slot_name, confirmed_flush_lsn, restart_lsn, pg_current_wal_lsn(),
  to_jsonb(s) ->> 'wal_status', (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint, $1
FROM (SELECT) AS one LEFT JOIN pg_replication_slots s ON slot_name = $0)";

// Cancels the statement of process $0 if another one waits for its lock on a table.
constexpr const char* kCancelIfAwaited = R"(SELECT pg_cancel_backend($0) FROM pg_locks
WHERE CASE WHEN locktype = 'relation' AND NOT granted THEN $0 = ANY (pg_blocking_pids(pid)) END LIMIT 1)";

constexpr const char* kEndSlotSession = R"(SELECT pg_terminate_backend(a.pid) FROM pg_replication_slots s
JOIN pg_stat_activity a ON a.pid = s.active_pid
WHERE starts_with(s.slot_name, $1) AND a.application_name COLLATE "C" BETWEEN 'rainstorm ' AND $2)";

std::string reader_name(uint64_t incarnation) {
  return absl::StrCat("rainstorm ", absl::Hex(incarnation, absl::kZeroPad16));
}

std::string set_source_settings(bool is_local) {
  std::vector<std::string> calls;
  const auto add = [&](const char* const* setting) {
    calls.push_back(absl::Substitute(kSetSetting, setting[0], setting[1], is_local));
  };
  for (const auto& setting : kValueSettings) add(setting);
  for (const auto& setting : kSessionLimits) add(setting);
  return "SELECT " + absl::StrJoin(calls, ", ");
}

// Returns zero for null. The server writes the two halves in hexadecimal, with a slash between them.
Lsn parse_lsn(const std::string& text) {
  const size_t slash = text.find('/');
  uint32_t high = 0, low = 0;
  const bool is_valid = slash != std::string::npos && absl::SimpleHexAtoi(text.substr(0, slash), &high) &&
                        absl::SimpleHexAtoi(text.substr(slash + 1), &low);
  return is_valid ? Lsn{high} << 32 | low : 0;
}

StatusOr<uint32_t> process_of(SqlSession* sql) {
  RS_ASSIGN_OR_RETURN(rows, sql->query("SELECT pg_backend_pid()", {}, 1));
  uint32_t pid = 0;
  if (rows.size() != 1 || !absl::SimpleAtoi(rows[0][0], &pid)) return sql->unexpected_response();
  return pid;
}

// One connection, with the means that only a source needs.
struct Link {
  Link(const Target* target, std::unique_ptr<ReadingConnection> owned, const Keywords& keywords)
      : wire(*owned), sql(target, std::move(owned)) {
    sql.read_with(keywords);
  }
  ReadingConnection& wire;
  SqlSession sql;
};

class SqlUpstream final : public Upstream {
 public:
  SqlUpstream(const Subscription& subscription, const SqlSourceLibrary::Connect& connect)
      : subscription_(subscription),
        slot_(subscription.slot),
        target_{.url = subscription.url,
                .connections = subscription.connections,
                .database = subscription.tables.at(0).database},
        plain_(&target_, connect(), {}),
        replication_(&target_, connect(),
                     slot_.empty() ? Keywords()
                                   : Keywords{{"replication", "database"},
                                              {"application_name", reader_name(subscription.incarnation)}}) {}

  Status connect(int64_t* publication) override {
    RS_RETURN_IF_ERROR(plain_.sql.connect());
    if (slot_.empty()) return Ok();
    RS_RETURN_IF_ERROR(plain_.sql.run(set_source_settings(false)));
    RS_RETURN_IF_ERROR(upgrade_publication(&plain_.sql, slot_));
    RS_RETURN_IF_ERROR(plain_.sql.change(kEndSlotSession, {slot_, reader_name(subscription_.incarnation)}).status());
    if (publication != nullptr) {
      RS_ASSIGN_OR_RETURN(version, publish_other_tables(&plain_.sql, subscription_, *publication));
      *publication = version;
    }
    RS_RETURN_IF_ERROR(replication_.sql.connect());
    return replication_.sql.run(set_source_settings(false) + ", set_config('wal_sender_timeout', '60s', false)");
  }

  StatusOr<Inspection> inspect(std::span<const TableVersion> known) override {
    Inspection seen;
    if (slot_.empty()) {
      RS_RETURN_IF_ERROR(watch_single_read());
      return seen;
    }
    RS_CHECK(known.size() == subscription_.tables.size(), "each table has a version");
    RS_CHECK(!is_snapshot_new_ || !is_copying_, "a snapshot is inspected before it is copied");
    SqlSession& catalog = std::exchange(is_snapshot_new_, false) ? plain_.sql : idle();
    RS_ASSIGN_OR_RETURN(publication, read_publication(&catalog, subscription_));
    seen.publication = publication;
    for (const SourceTable& table : subscription_.tables) {
      RS_ASSIGN_OR_RETURN(state, read_table_state(&catalog, table.name));
      if (state.oid == table.oid) RS_RETURN_IF_ERROR(keep_updatable(table, state));
      RS_RETURN_IF_ERROR(measure_attached(known[seen.tables.size()], &state));
      seen.tables.push_back(std::move(state));
    }
    RS_RETURN_IF_ERROR(read_server_state(&seen));
    if (has_snapshot_) RS_RETURN_IF_ERROR(yield_locks());
    return seen;
  }

  StatusOr<std::optional<Lsn>> open_snapshot(Snapshot kind) override {
    if (kind == Snapshot::kPlain) {
      RS_RETURN_IF_ERROR(begin(""));
      return std::optional<Lsn>(0);
    }
    if (created_slot_.empty()) RS_RETURN_IF_ERROR(begin_slot(kind));
    const std::optional<SqlResult> result = replication_.wire.await(kReceiveNs);
    if (!result) return std::nullopt;
    RS_RETURN_IF_ERROR(replication_.sql.status_of(result->error));
    if (result->rows.size() != 1 || result->rows[0].size() < 3 || parse_lsn(result->rows[0][1]) == 0)
      return replication_.sql.unexpected_response();
    RS_RETURN_IF_ERROR(begin(result->rows[0][2]));
    // Any command ends the transaction that has exported the snapshot.
    RS_RETURN_IF_ERROR(
        replication_.sql.run(created_slot_ == slot_ ? "IDENTIFY_SYSTEM" : "DROP_REPLICATION_SLOT " + created_slot_));
    RS_RETURN_IF_ERROR(lock_tables());
    is_snapshot_new_ = true;
    return std::optional(parse_lsn(result->rows[0][1]));
  }

  Status start_copy(size_t table, const std::vector<std::string>& after) override {
    return copy(select_rows(subscription_.tables.at(table), after));
  }

  Status start_stream(Lsn from) override {
    RS_CHECK(!is_copying_ && from != 0, "the copy has ended, and the slot is known");
    if (std::exchange(has_snapshot_, false)) RS_RETURN_IF_ERROR(plain_.sql.run("COMMIT"));
    return replication_.sql.run(absl::StrCat("START_REPLICATION SLOT ", slot_, " LOGICAL ", absl::Hex(from >> 32), "/",
                                             absl::Hex(from & UINT32_MAX), " (proto_version '1', publication_names '",
                                             slot_, "')"));
  }

  StatusOr<std::optional<std::string_view>> receive(bool waits) override {
    Link& link = is_copying_ ? plain_ : replication_;
    // A query may take any time until its first row. TCP's keepalives notice a server that has vanished meanwhile.
    if (awaits_first_row_) {
      const std::optional<SqlResult> started = link.wire.await(waits ? kReceiveNs : 0);
      if (!started) return std::nullopt;
      RS_RETURN_IF_ERROR(link.sql.status_of(started->error));
      awaits_first_row_ = false;
    }
    const CopyData data = link.wire.receive_copy(waits ? kReceiveNs : 0);
    RS_RETURN_IF_ERROR(link.sql.status_of(data.error));
    if (!data.has_ended) return data.bytes.empty() ? std::nullopt : std::optional(data.bytes);
    if (!std::exchange(is_copying_, false)) return link.sql.status_of(SqlError{.message = "replication has ended"});
    return std::optional(std::string_view());
  }

  // The slot keeps the first place. The second message leaves the session without one, and the server never chooses
  // such a session as a synchronous standby, even if its settings change before the next inspection.
  Status confirm(Lsn durable) override {
    RS_RETURN_IF_ERROR(replication_.sql.send_copy(encode_status_update(durable)));
    return replication_.sql.send_copy(encode_status_update(0));
  }

  StatusOr<Description> describe() {
    Description found{subscription_.tables.at(0)};
    RS_RETURN_IF_ERROR(plain_.sql.connect());
    RS_RETURN_IF_ERROR(begin(""));
    RS_RETURN_IF_ERROR(complete_source_table(&plain_.sql, !slot_.empty(), &found.table, &found.state));
    const Status connected = slot_.empty() ? Ok() : replication_.sql.connect();
    if (error_id(connected) == ErrorId::kServerDenied)
      return not_followed(found.table, report_of(connected).message,
                          "give the user the REPLICATION attribute; untested: on Amazon RDS, grant it the role "
                          "rds_replication instead");
    RS_RETURN_IF_ERROR(connected);
    if (found.table.query.empty()) RS_RETURN_IF_ERROR(take_sample(&found));  // A query may be expensive.
    if (found.sample.empty()) put_row_line(found.table, Cells(found.table.columns.size()), &found.sample);
    return found;
  }

  // The session that has the slot needs a moment to end.
  Status unsubscribe() {
    constexpr int kAttempts = 40;
    constexpr const char* kDrop =
        "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = $1 AND NOT temporary";
    RS_RETURN_IF_ERROR(plain_.sql.connect());
    RS_RETURN_IF_ERROR(plain_.sql.run(set_source_settings(false)));
    for (int attempt = 1;; ++attempt) {
      RS_RETURN_IF_ERROR(plain_.sql.change(kEndSlotSession, {slot_, reader_name(UINT64_MAX)}).status());
      const std::optional<SqlError> error = plain_.wire.execute(kDrop, {slot_}).error;
      if (!error) return drop_publication(&plain_.sql, slot_);
      if (error->state != kObjectInUse || attempt == kAttempts) return plain_.sql.status_of(error);
      RS_RETURN_IF_ERROR(plain_.sql.run("SELECT pg_sleep(0.05)"));
    }
  }

 private:
  // The session that is neither in a snapshot nor streaming.
  SqlSession& idle() { return has_snapshot_ ? replication_.sql : plain_.sql; }

  Status read_server_state(Inspection* seen) {
    RS_ASSIGN_OR_RETURN(rows,
                        idle().query(absl::Substitute(kServerState, quote_text(slot_), kHasStandbyWildcard), {}, 7));
    if (rows.size() != 1 || !absl::SimpleAtoi(rows[0][5], &seen->server_start)) return idle().unexpected_response();
    const std::vector<std::string>& row = rows[0];
    // The server would take a confirmation of the job for that of a standby. Tools for failover set * only for a time.
    if (row[6] == "t")
      return make_error(ErrorId::kServerAway,
                        absl::StrCat("PostgreSQL's ", kStandbyWildcardHarm, "; ", kStandbyWildcardAdvice));
    const Lsn confirmed = parse_lsn(row[1]), oldest = parse_lsn(row[2]), end = parse_lsn(row[3]);
    seen->slot = {.exists = !row[0].empty(),
                  .is_lost = row[4] == "lost" || (confirmed != 0 && oldest == 0),
                  .confirmed = confirmed,
                  .log_end = end,
                  .held_bytes = oldest == 0 || oldest > end ? 0 : end - oldest};
    return Ok();
  }

  // This takes a lock on each of them for a moment, unlike the queries of the catalog.
  Status measure_attached(const TableVersion& known, TableState* state) {
    for (TableState::File& file : state->files) {
      if (known.columns.empty() || file.link == 0 || has_file(known, file.oid)) continue;
      RS_ASSIGN_OR_RETURN(size, idle().query(absl::Substitute("SELECT pg_relation_size($0::oid)", file.oid), {}, 1));
      file.is_empty = size == SqlRows{{"0"}};
    }
    return Ok();
  }

  // The application's writes matter more than the job, which cannot continue without its publication.
  Status keep_updatable(const SourceTable& table, const TableState& state) {
    const std::string why = why_updates_fail(state);
    if (why.empty()) return Ok();
    RS_RETURN_IF_ERROR(drop_publication(&idle(), slot_));
    return table_changed(table, why + ", so the job has dropped its publication, with which updates would fail");
  }

  // While a command such as ALTER TABLE waits for the lock of a copy, all writers of the table wait behind it. Closing
  // the connection alone would not end a statement that is still sorting.
  Status yield_locks() {
    RS_CHECK(has_snapshot_ && reader_pid_ != 0, "only a snapshot holds locks");
    RS_ASSIGN_OR_RETURN(awaited, replication_.sql.query(absl::Substitute(kCancelIfAwaited, reader_pid_), {}, 1));
    if (awaited.empty()) return Ok();
    return deliberate_outage(
        "the job has interrupted its read from PostgreSQL, because another session needs its lock");
  }

  // A single read can do without a second connection, if the server or a pooler has none to spare.
  Status watch_single_read() {
    if (!can_watch_) can_watch_ = replication_.sql.connect().ok();
    const Status watched = *can_watch_ ? yield_locks() : Ok();
    if (is_deliberate(watched)) return watched;
    if (!watched.ok()) can_watch_ = false;
    return Ok();
  }

  // The settings are local, so that a pooler can stand between a finite source and its server.
  Status begin(const std::string& snapshot) {
    RS_CHECK(!has_snapshot_, "a connection takes one snapshot");
    has_snapshot_ = true;
    RS_RETURN_IF_ERROR(plain_.sql.run("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"));
    if (!snapshot.empty()) RS_RETURN_IF_ERROR(plain_.sql.run("SET TRANSACTION SNAPSHOT " + quote_text(snapshot)));
    RS_RETURN_IF_ERROR(plain_.sql.run(set_source_settings(true)));
    RS_ASSIGN_OR_RETURN(pid, process_of(&plain_.sql));
    reader_pid_ = pid;
    return Ok();
  }

  Status begin_slot(Snapshot kind) {
    const bool is_own = kind == Snapshot::kOfNewSlot;
    if (is_own) RS_RETURN_IF_ERROR(publish(&plain_.sql, subscription_));
    RS_ASSIGN_OR_RETURN(pid, process_of(&replication_.sql));
    created_slot_ = is_own ? slot_ : absl::StrCat(slot_, "_", pid);
    const char* const lifetime = is_own && !subscription_.is_temporary ? "" : " TEMPORARY";
    return replication_.sql.status_of(replication_.wire.send(
        absl::StrCat("CREATE_REPLICATION_SLOT ", created_slot_, lifetime, " LOGICAL pgoutput EXPORT_SNAPSHOT")));
  }

  // A table that was rewritten after the snapshot was taken looks empty in it.
  Status lock_tables() {
    for (const SourceTable& table : subscription_.tables) {
      RS_RETURN_IF_ERROR(plain_.sql.run("LOCK TABLE " + quote_table(table.name) + " IN ACCESS SHARE MODE"));
      RS_ASSIGN_OR_RETURN(is_stale, is_rewritten(&plain_.sql, table));
      if (is_stale) return make_error(ErrorId::kServerAway, table.text() + " was rewritten before it could be copied");
    }
    return Ok();
  }

  Status copy(const std::string& query) {
    RS_CHECK(has_snapshot_ && !is_copying_, "one table of the snapshot is copied at a time");
    is_copying_ = awaits_first_row_ = true;
    return plain_.sql.status_of(plain_.wire.send("COPY (" + query + ") TO STDOUT"));
  }

  Status take_sample(Description* found) {
    RS_RETURN_IF_ERROR(copy(select_rows(found->table, {}) + " LIMIT 100"));
    std::string buffer, line;
    Cells cells;
    while (true) {
      RS_ASSIGN_OR_RETURN(row, receive(true));
      if (!row) continue;
      if (row->empty()) return Ok();
      RS_RETURN_IF_ERROR(take_copied_row(found->table, *row, &buffer, &cells));
      line.clear();
      put_row_line(found->table, cells, &line);
      if (found->sample.size() + line.size() > kSourceSampleBytes) return Ok();
      found->sample += line;
    }
  }

  const Subscription subscription_;
  const std::string slot_;  // It needs no quotes.
  const Target target_;
  Link plain_, replication_;  // Without a slot, the second is an ordinary session.
  std::string created_slot_;  // The one whose snapshot was asked for.
  uint32_t reader_pid_ = 0;   // The server process that has the snapshot.
  bool has_snapshot_ = false, is_snapshot_new_ = false, is_copying_ = false, awaits_first_row_ = false;
  std::optional<bool>
      can_watch_;  // Whether a single read has its second session. It is empty before the first attempt.
};
}  // namespace

StatusOr<Description> SqlSourceLibrary::describe(const Subscription& wanted) {
  return SqlUpstream(wanted, connect_).describe();
}

std::unique_ptr<Upstream> SqlSourceLibrary::open(const Subscription& subscription) {
  return std::make_unique<SqlUpstream>(subscription, connect_);
}

Status SqlSourceLibrary::unsubscribe(const Subscription& subscription) {
  RS_CHECK(!subscription.slot.empty(), "the tables were followed");
  return SqlUpstream(subscription, connect_).unsubscribe();
}
}  // namespace rs::postgres
