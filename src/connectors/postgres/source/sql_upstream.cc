#include "connectors/postgres/source/sql_upstream.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/postgres/source/describe_source.h"
#include "connectors/postgres/source/publication.h"
#include "connectors/postgres/source/server_upgrade.h"
#include "connectors/postgres/source/slot_checks.h"
#include "connectors/postgres/source/sql_snapshot.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
constexpr int kFirstVersionWithMessages = 140000, kFirstVersionWithFailover = 170000;

// The result has one row, with nulls if there is no slot $1. Old servers lack some of the columns.
constexpr const char* kServerState = R"(SELECT slot_name, confirmed_flush_lsn, restart_lsn,
  CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END,
  facts ->> 'wal_status' = 'lost' OR facts ->> 'invalidation_reason' IS NOT NULL OR facts ->> 'conflicting' = 'true',
  active, facts ->> 'failover', facts ->> 'synced', pg_is_in_recovery(),
  (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint,
  (extract(epoch FROM now() - '2000-01-01 00:00+00') * 1000000)::bigint,
  current_setting('server_encoding') = 'SQL_ASCII', txid_snapshot_xmin(txid_current_snapshot()) % 4294967296,
  CASE WHEN NOT pg_is_in_recovery() THEN pg_current_wal_insert_lsn() END, )";
constexpr const char* kFromSlots =
    " FROM (SELECT) AS one LEFT JOIN pg_replication_slots s ON slot_name = $1, to_jsonb(s) AS facts";

constexpr const char* kEndSlotSession = R"(SELECT pg_terminate_backend(a.pid) FROM pg_replication_slots s
JOIN pg_stat_activity a ON a.pid = s.active_pid
WHERE starts_with(s.slot_name, $1) AND a.application_name COLLATE "C" BETWEEN 'rainstorm ' AND $2)";

constexpr const char* kDropSlot =
    "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = $1 AND NOT temporary";

// The standbys for which a failover slot waits, and how far each has come.
constexpr const char* kLaggingStandbys = R"(SELECT name, restart_lsn
FROM regexp_split_to_table(lower(current_setting('synchronized_standby_slots')), '[\s,"]+') AS name
LEFT JOIN pg_replication_slots ON slot_name = name AND slot_type = 'physical' AND invalidation_reason IS NULL
WHERE name <> '' AND (restart_lsn < pg_current_wal_flush_lsn()) IS NOT FALSE)";
constexpr uint64_t kStandbyPatienceMicros = 900'000;

// The result is null if one of the tables or partitions $1 has a page, or is gone.
constexpr const char* kPlaceWithoutRows = R"(SELECT CASE
  WHEN EXISTS (SELECT FROM unnest($1::oid[]) AS id WHERE pg_relation_size(id) IS DISTINCT FROM 0) THEN NULL
  WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END)";

struct ServerState {
  Inspection seen;                 // It has no tables and no publication.
  std::optional<bool> fails_over;  // Whether the slot is kept on standbys. It is unset if that cannot be chosen.
  bool is_copy_of_slot = false;    // The server is a standby, which keeps the slot for its primary.
  bool has_wildcard = false;
};

StatusOr<ServerState> read_server_state(SqlSession* sql, const std::string& slot) {
  RS_ASSIGN_OR_RETURN(rows, sql->query(absl::StrCat(kServerState, kHasStandbyWildcard, kFromSlots), {slot}, 15));
  ServerState state;
  if (rows.size() != 1 || !absl::SimpleAtoi(rows[0][9], &state.seen.server_start) ||
      !absl::SimpleAtoi(rows[0][10], &state.seen.time))
    return sql->unexpected_response();
  const std::vector<std::string>& row = rows[0];
  const Lsn confirmed = parse_lsn(row[1]), oldest = parse_lsn(row[2]), end = parse_lsn(row[3]);
  state.seen.slot = {.exists = !row[0].empty(),
                     .is_lost = row[4] == "t" || (confirmed != 0 && oldest == 0),
                     .confirmed = confirmed,
                     .log_end = end,
                     .held_bytes = oldest == 0 || oldest > end ? 0 : end - oldest,
                     .is_active = row[5] == "t"};
  state.seen.is_standby = row[8] == "t";
  if (!row[6].empty() && !state.seen.is_standby) state.fails_over = row[6] == "true";
  state.is_copy_of_slot = row[7] == "true" && state.seen.is_standby;
  state.has_wildcard = row[14] == "t";
  state.seen.has_unchecked_text = row[11] == "t";
  if (sql->server_version() >= kFirstVersionWithFailover && absl::SimpleAtoi(row[12], &state.seen.horizon.transaction))
    state.seen.horizon.lsn = parse_lsn(row[13]);
  return state;
}

class SqlUpstream final : public Upstream {
 public:
  SqlUpstream(Subscription subscription, const NewConnection& connection)
      : subscription_(std::move(subscription)),
        slot_(subscription_.slot),
        connection_(connection),
        plain_(subscription_, connection, false),
        replication_(subscription_, connection, true),
        catalog_(&plain_.sql) {}

  StatusOr<Inspection> inspect(const KnowsFile& knows) override {
    const bool is_first = !std::exchange(is_connected_, true);
    if (is_first) RS_RETURN_IF_ERROR(connect());
    RS_ASSIGN_OR_RETURN(server, read_server_state(&plain_.sql, slot_));
    server_ = std::move(server);
    // The server would take a confirmation of the job for that of a standby. Tools for failover set * only for a time.
    if (server_.has_wildcard)
      return make_error(ErrorId::kServerAway,
                        absl::StrCat("PostgreSQL's ", kStandbyWildcardHarm, "; ", kStandbyWildcardAdvice));
    if (server_.is_copy_of_slot)
      return make_error(ErrorId::kServerAway,
                        "PostgreSQL is a standby, and can use the job's slot once it is promoted");
    Inspection seen = server_.seen;
    if (is_first && server_.fails_over.has_value()) {
      RS_ASSIGN_OR_RETURN(trace, read_upgrade_trace(&plain_.sql, slot_));
      seen.upgrade = trace;
    }
    if (server_.fails_over == true) RS_RETURN_IF_ERROR(watch_standbys());
    seen.slot.awaited_standbys = server_.fails_over == true ? awaited_standbys_ : "";
    RS_RETURN_IF_ERROR(plain_.sql.run("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"));
    RS_ASSIGN_OR_RETURN(publication, catalog_.read_publication(subscription_));
    RS_ASSIGN_OR_RETURN(tables, catalog_.read_tables(subscription_));
    RS_RETURN_IF_ERROR(plain_.sql.run("COMMIT"));
    seen.publication = std::move(publication);
    seen.tables = std::move(tables);
    for (TableState& table : seen.tables) RS_RETURN_IF_ERROR(measure_attached(knows, &table));
    return seen;
  }

  StatusOr<bool> publish(std::span<const TableName> added, std::span<const TableName> removed) override {
    return postgres::publish(&plain_.wire, &plain_.sql, subscription_, added, removed);
  }

  // A slot that is not lost is never dropped here, since a later incarnation may depend on it.
  StatusOr<std::unique_ptr<Snapshot>> snapshot(bool creates_slot) override {
    SqlSnapshot::Links links{.watcher = &plain_};
    if (creates_slot) {
      if (server_.seen.slot.is_lost) RS_RETURN_IF_ERROR(plain_.sql.change(kDropSlot, {slot_}).status());
      const bool fails_over =
          plain_.sql.server_version() >= kFirstVersionWithFailover && wants_failover() && !server_.seen.is_standby;
      links.creator = &replication_;
      links.command =
          absl::StrCat("CREATE_REPLICATION_SLOT ", slot_, subscription_.is_temporary ? " TEMPORARY" : "",
                       " LOGICAL pgoutput ", fails_over ? "(SNAPSHOT 'export', FAILOVER)" : "EXPORT_SNAPSHOT");
    }
    return std::make_unique<SqlSnapshot>(subscription_, connection_, std::move(links));
  }

  // The first look may wait for a command that empties a table, so the place is read after it, and confirmed by
  // another.
  StatusOr<Lsn> place_without_rows(std::span<const TableState> tables) override {
    std::vector<uint32_t> files;
    for (const TableState& table : tables)
      for (const TableState::File& file : table.files) files.push_back(file.oid);
    const std::string oids = "{" + absl::StrJoin(files, ",") + "}";
    RS_ASSIGN_OR_RETURN(first, plain_.sql.query(kPlaceWithoutRows, {oids}, 1));
    if (first.size() != 1 || first[0][0].empty()) return 0;
    RS_ASSIGN_OR_RETURN(second, plain_.sql.query(kPlaceWithoutRows, {oids}, 1));
    return has_one_value(second, "") ? 0 : parse_lsn(first[0][0]);
  }

  Status describe_types(std::span<SourceColumn> columns) override {
    std::vector<SourceColumn*> each;
    for (SourceColumn& column : columns) each.push_back(&column);
    return catalog_.describe_types(each);
  }

  Status start_stream(Lsn from) override {
    RS_CHECK(from != 0, "the slot is known");
    if (server_.fails_over == !wants_failover())
      RS_RETURN_IF_ERROR(replication_.sql.run(
          absl::StrCat("ALTER_REPLICATION_SLOT ", slot_, " (FAILOVER ", wants_failover() ? "true)" : "false)")));
    const bool has_messages = subscription_.has_events() && plain_.sql.server_version() >= kFirstVersionWithMessages;
    return replication_.sql.run(absl::StrCat(
        "START_REPLICATION SLOT ", slot_, " LOGICAL ", lsn_text(from), " (proto_version '1', publication_names '",
        absl::StrReplaceAll(quote_name(subscription_.publication()), {{"'", "''"}}),
        has_messages ? "', messages 'true')" : "')"));
  }

  StatusOr<std::optional<std::string_view>> receive(bool waits) override {
    const CopyData data = replication_.wire.receive_copy(waits ? kReceiveNs : 0);
    RS_RETURN_IF_ERROR(replication_.sql.status_of(data.error));
    if (data.has_ended) return replication_.sql.status_of(SqlError{.message = "replication has ended"});
    return data.bytes.empty() ? std::nullopt : std::optional(data.bytes);
  }

  // The slot keeps the first place. The second message leaves the session without one, and the server never chooses
  // such a session as a synchronous standby, even if its settings change before the next inspection.
  Status confirm(Lsn durable) override {
    RS_RETURN_IF_ERROR(replication_.sql.send_copy(encode_status_update(durable)));
    return replication_.sql.send_copy(encode_status_update(0));
  }

 private:
  Status connect() {
    RS_RETURN_IF_ERROR(plain_.connect());
    if (subscription_.owns_publication()) RS_RETURN_IF_ERROR(upgrade_publication(&plain_.sql, slot_));
    RS_RETURN_IF_ERROR(plain_.sql.change(kEndSlotSession, {slot_, reader_name(subscription_.incarnation)}).status());
    return replication_.connect();
  }

  bool wants_failover() const {
    const auto forbids = [](const SourceInput& input) { return !input.is_dropped && !input.fails_over; };
    return !subscription_.is_temporary && std::ranges::none_of(subscription_.inputs, forbids);
  }

  // A standby is always a little behind, so only one that has not moved for a while counts.
  Status watch_standbys() {
    if (server_.seen.time - standbys_time_ < kStandbyPatienceMicros) return Ok();
    RS_ASSIGN_OR_RETURN(lagging, plain_.sql.query(kLaggingStandbys, {}, 2));
    std::vector<std::string> names;
    for (const std::vector<std::string>& standby : lagging)
      if (std::ranges::count(lagging_standbys_, standby) > 0) names.push_back(standby[0]);
    awaited_standbys_ = absl::StrJoin(names, " and ");
    lagging_standbys_ = std::move(lagging);
    standbys_time_ = server_.seen.time;
    return Ok();
  }

  // This takes a lock on each of them for a moment, unlike the queries of the catalog.
  Status measure_attached(const KnowsFile& knows, TableState* state) {
    for (TableState::File& file : state->files) {
      if (file.link == 0 || knows(*state, file.oid)) continue;
      RS_ASSIGN_OR_RETURN(size, plain_.sql.query("SELECT pg_relation_size($1::oid)", {absl::StrCat(file.oid)}, 1));
      file.is_empty = has_one_value(size, "0");
    }
    return Ok();
  }

  const Subscription subscription_;
  const std::string slot_;  // It needs no quotes.
  const NewConnection connection_;
  SourceLink plain_, replication_;
  SourceCatalog catalog_;
  bool is_connected_ = false;
  ServerState server_;        // As of the last inspection.
  SqlRows lagging_standbys_;  // As of standbys_time_.
  uint64_t standbys_time_ = 0;
  std::string awaited_standbys_;
};
}  // namespace

StatusOr<Description> SqlSourceLibrary::describe(const Subscription& wanted) {
  return describe_on_server(wanted, connection_);
}

std::unique_ptr<Snapshot> SqlSourceLibrary::read(const Subscription& subscription) {
  return std::make_unique<SqlSnapshot>(subscription, connection_, SqlSnapshot::Links());
}

std::unique_ptr<Upstream> SqlSourceLibrary::follow(const Subscription& subscription) {
  return std::make_unique<SqlUpstream>(subscription, connection_);
}

// The session that has the slot needs a moment to end.
Status SqlSourceLibrary::unsubscribe(const Subscription& subscription) {
  constexpr int kAttempts = 40;
  RS_CHECK(!subscription.slot.empty(), "the tables were followed");
  SourceLink link(subscription, connection_, false);
  RS_RETURN_IF_ERROR(link.connect());
  for (int attempt = 1;; ++attempt) {
    RS_RETURN_IF_ERROR(link.sql.change(kEndSlotSession, {subscription.slot, reader_name(UINT64_MAX)}).status());
    const std::optional<SqlError> error = link.wire.execute(kDropSlot, {subscription.slot}).error;
    if (!error) return subscription.owns_publication() ? drop_publication(&link.sql, subscription.slot) : Ok();
    if (error->state != kObjectInUse || attempt == kAttempts) return link.sql.status_of(error);
    RS_RETURN_IF_ERROR(link.sql.run("SELECT pg_sleep(0.05)"));
  }
}

StatusOr<uint64_t> SqlSourceLibrary::held_bytes(const Subscription& subscription) {
  SourceLink link(subscription, connection_, false);
  RS_RETURN_IF_ERROR(link.sql.connect());
  RS_ASSIGN_OR_RETURN(state, read_server_state(&link.sql, subscription.slot));
  return state.seen.slot.held_bytes;
}
}  // namespace rs::postgres
