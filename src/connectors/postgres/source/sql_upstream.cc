#include "connectors/postgres/source/sql_upstream.h"

#include <set>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/external/backoff.h"
#include "connectors/external/external.h"
#include "connectors/postgres/source/fetcher.h"
#include "connectors/postgres/source/row_lines.h"
#include "connectors/postgres/source/source_catalog.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
constexpr int64_t kReceiveNs = 500 * kMillisecond;
// A query may take any time until its first row. TCP's keepalives notice a server that has vanished meanwhile.
constexpr int64_t kQueryPatienceNs = int64_t{365} * 24 * 3600 * kSecond;
constexpr size_t kSourceSampleBytes = 64u << 10;

// A copy waits for the job as long as it must. A wait for a lock becomes an outage, which the job shows.
constexpr const char* kSessionLimits[][2] = {
    {"statement_timeout", "0"}, {"idle_in_transaction_session_timeout", "0"}, {"lock_timeout", "2s"}, {"jit", "off"}};

// A killed run without a state leaves its publication. While a run lives, it holds an advisory lock or has its slot.
constexpr const char* kRunComment = "RainStorm: a run without a state";
constexpr const char* kAbandonedPublications = R"(SELECT pubname FROM pg_publication
WHERE CASE WHEN obj_description(oid, 'pg_publication') = $1 AND pg_has_role(pubowner, 'USAGE') AND pubname <> $2
  AND NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = pubname)
  THEN pg_try_advisory_xact_lock(hashtextextended(pubname, 0)) END)";

constexpr const char* kEndSlotSession = R"(SELECT pg_terminate_backend(a.pid) FROM pg_replication_slots s
JOIN pg_stat_activity a ON a.pid = s.active_pid
WHERE starts_with(s.slot_name, $1) AND a.application_name COLLATE "C" BETWEEN 'rainstorm ' AND $2)";

std::string reader_name(uint64_t incarnation) {
  return absl::StrCat("rainstorm ", absl::Hex(incarnation, absl::kZeroPad16));
}

std::string set_source_settings(bool is_local) {
  std::vector<std::string> calls;
  const auto add = [&](const char* const* setting) {
    calls.push_back(absl::StrCat("set_config('", setting[0], "', '", setting[1], is_local ? "', true)" : "', false)"));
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
                     {{"replication", "database"}, {"application_name", reader_name(subscription.incarnation)}}) {}

  Status connect() override {
    RS_RETURN_IF_ERROR(plain_.sql.connect());
    if (slot_.empty()) return Ok();
    RS_RETURN_IF_ERROR(plain_.sql.run(set_source_settings(false)));
    RS_RETURN_IF_ERROR(plain_.sql.change(kEndSlotSession, {slot_, reader_name(subscription_.incarnation)}).status());
    RS_RETURN_IF_ERROR(replication_.sql.connect());
    return replication_.sql.run(set_source_settings(false) + ", set_config('wal_sender_timeout', '60s', false)");
  }

  StatusOr<Inspection> inspect() override {
    SqlSession& idle = is_copying_ ? replication_.sql : plain_.sql;
    RS_ASSIGN_OR_RETURN(rows, idle.query("SELECT slot_name, confirmed_flush_lsn, restart_lsn, pg_current_wal_lsn(), "
                                         "to_jsonb(s) ->> 'wal_status' FROM pg_replication_slots s WHERE slot_name = " +
                                             quote_text(slot_),
                                         {}, 5));
    Inspection seen;
    for (const std::vector<std::string>& row : rows) {
      const Lsn confirmed = parse_lsn(row[1]), oldest = parse_lsn(row[2]), end = parse_lsn(row[3]);
      seen.slot = {.exists = true,
                   .is_lost = row[4] == "lost" || (confirmed != 0 && oldest == 0),
                   .confirmed = confirmed,
                   .log_end = end,
                   .held_bytes = oldest == 0 || oldest > end ? 0 : end - oldest};
    }
    for (size_t i = 0; i < subscription_.tables.size() && !is_copying_; ++i) {
      RS_ASSIGN_OR_RETURN(state, read_table_state(&plain_.sql, subscription_.tables[i].name));
      seen.tables.push_back(std::move(state));
    }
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
    const CopyData data = link.wire.receive_copy(waits ? kReceiveNs : 0);
    RS_RETURN_IF_ERROR(link.sql.status_of(data.error));
    if (!data.has_ended) return data.bytes.empty() ? std::nullopt : std::optional(data.bytes);
    if (!std::exchange(is_copying_, false)) return link.sql.status_of(SqlError{.message = "replication has ended"});
    return std::optional(std::string_view());
  }

  Status confirm(Lsn durable) override { return replication_.sql.send_copy(encode_status_update(durable)); }

  StatusOr<Description> describe() {
    Description found{subscription_.tables.at(0)};
    RS_RETURN_IF_ERROR(plain_.sql.connect());
    RS_RETURN_IF_ERROR(begin(""));
    RS_RETURN_IF_ERROR(complete_source_table(&plain_.sql, !slot_.empty(), &found.table));
    const Status connected = slot_.empty() ? Ok() : replication_.sql.connect();
    if (error_id(connected) == ErrorId::kServerDenied)
      return not_followed(found.table, report_of(connected).message, "give the user the REPLICATION attribute");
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
      if (!error) return drop_publication(slot_);
      if (error->state != kObjectInUse || attempt == kAttempts) return plain_.sql.status_of(error);
      RS_RETURN_IF_ERROR(plain_.sql.run("SELECT pg_sleep(0.05)"));
    }
  }

 private:
  // The settings are local, so that a pooler can stand between a finite source and its server.
  Status begin(const std::string& snapshot) {
    RS_CHECK(!has_snapshot_, "a connection takes one snapshot");
    has_snapshot_ = true;
    RS_RETURN_IF_ERROR(plain_.sql.run("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"));
    if (!snapshot.empty()) RS_RETURN_IF_ERROR(plain_.sql.run("SET TRANSACTION SNAPSHOT " + quote_text(snapshot)));
    return plain_.sql.run(set_source_settings(true));
  }

  Status begin_slot(Snapshot kind) {
    const bool is_own = kind == Snapshot::kOfNewSlot;
    if (is_own) RS_RETURN_IF_ERROR(publish());
    RS_ASSIGN_OR_RETURN(process, replication_.sql.query("SELECT pg_backend_pid()", {}, 1));
    uint32_t pid = 0;
    if (process.size() != 1 || !absl::SimpleAtoi(process[0][0], &pid)) return replication_.sql.unexpected_response();
    created_slot_ = is_own ? slot_ : absl::StrCat(slot_, "_", pid);
    const char* const lifetime = is_own && !subscription_.is_temporary ? "" : " TEMPORARY";
    return replication_.sql.status_of(replication_.wire.send(
        absl::StrCat("CREATE_REPLICATION_SLOT ", created_slot_, lifetime, " LOGICAL pgoutput EXPORT_SNAPSHOT")));
  }

  // The publication must be older than the slot, because the server reads it as it was at each change.
  Status publish() {
    SqlSession& sql = plain_.sql;
    RS_RETURN_IF_ERROR(sql.change("SELECT pg_advisory_lock_shared(hashtextextended($1, 0))", {slot_}).status());
    RS_RETURN_IF_ERROR(sql.run("BEGIN READ WRITE"));
    RS_ASSIGN_OR_RETURN(abandoned, sql.query(kAbandonedPublications, {kRunComment, slot_}, 1));
    for (const std::vector<std::string>& row : abandoned)
      if (is_valid_name(row[0])) RS_RETURN_IF_ERROR(drop_publication(row[0]));
    RS_ASSIGN_OR_RETURN(existing, sql.query("SELECT 1 FROM pg_publication WHERE pubname = $1", {slot_}, 1));
    std::set<std::string> tables;
    std::string options;
    for (const SourceTable& table : subscription_.tables) {
      tables.insert("ONLY " + quote_table(table.name));
      if (table.is_partitioned) options = " WITH (publish_via_partition_root = true)";
    }
    if (existing.empty())
      RS_RETURN_IF_ERROR(
          sql.create(absl::StrCat("CREATE PUBLICATION ", slot_, " FOR TABLE ", absl::StrJoin(tables, ", "), options)));
    if (subscription_.is_temporary)
      RS_RETURN_IF_ERROR(sql.run(absl::StrCat("COMMENT ON PUBLICATION ", slot_, " IS ", quote_text(kRunComment))));
    return sql.run("COMMIT");
  }

  Status drop_publication(const std::string& name) {
    return plain_.sql.run("DROP PUBLICATION IF EXISTS " + quote_name(name));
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
    plain_.wire.set_patience(kQueryPatienceNs);
    const Status started = plain_.sql.run("COPY (" + query + ") TO STDOUT");
    plain_.wire.set_patience(kServerPatienceNs);
    is_copying_ = started.ok();
    return started;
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
  Link plain_, replication_;
  std::string created_slot_;  // The one whose snapshot was asked for.
  bool has_snapshot_ = false, is_copying_ = false;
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
