#include "connectors/postgres/source/describe_source.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/capture/description.h"
#include "connectors/capture/partitions.h"
#include "connectors/capture/table_review.h"
#include "connectors/postgres/source/sql_snapshot.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
constexpr const char* kSourceRelation = R"(SELECT n.nspname, c.relkind FROM pg_class c
JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = to_regclass($1) AND c.relkind IN ('r', 'p', 'v', 'm', 'f'))";

// Returns the publications with which the server would reject updates if the table had the full replica identity.
constexpr const char* kPartialPublications = R"(SELECT pubname FROM pg_publication p
LEFT JOIN pg_publication_rel r ON r.prpubid = p.oid AND r.prrelid = $1 WHERE (pubupdate OR pubdelete)
AND (to_jsonb(r) ->> 'prattrs' IS NOT NULL OR to_jsonb(p) ->> 'pubgencols' = 'n'
  AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = $1 AND attgenerated <> '' AND NOT attisdropped)
  AND (r.oid IS NOT NULL OR EXISTS (SELECT FROM pg_publication_tables t WHERE t.pubname = p.pubname
                                    AND to_regclass(format('%I.%I', schemaname, tablename)) = $1))))";

struct ServerObstacle {
  const char *condition, *why, *next;  // The condition is SQL, in which $1 is true if the job creates its publication.
};
constexpr ServerObstacle kServerObstacles[] = {
    {"current_setting('wal_level') <> 'logical'", "the server's wal_level is not logical",
     "set wal_level=logical, and restart the server; untested: on Amazon RDS, set rds.logical_replication=1 instead, "
     "on Cloud SQL, cloudsql.logical_decoding=on, and on Neon, enable logical replication for the project"},
    {"pg_is_in_recovery() AND current_setting('server_version_num')::int < 160000",
     "the server is a standby, which can send changes only from PostgreSQL 16 on", "connect to the primary"},
    {"pg_is_in_recovery() AND $1", "the server is a standby, on which the job cannot create a publication",
     "run CREATE PUBLICATION on the primary, and name that with publication="},
    {"pg_is_in_recovery() AND current_setting('hot_standby_feedback') = 'off'",
     "the server is a standby without hot_standby_feedback, so VACUUM on the primary would end the job's slot",
     "set hot_standby_feedback=on on the standby; untested: on Amazon RDS, set it in the replica's parameter group, "
     "and on Cloud SQL, as a flag of the replica"},
    {kHasStandbyWildcard, kStandbyWildcardHarm, kStandbyWildcardAdvice},
    {"$1 AND NOT has_database_privilege(current_database(), 'CREATE')", "this user cannot publish it",
     "let its owner create a publication, and name that with publication=; or grant the user the role that owns the "
     "table, and CREATE on the database"},
    {"(SELECT count(*) FROM pg_replication_slots) >= current_setting('max_replication_slots')::int",
     "the server has no free replication slot",
     "raise max_replication_slots, or drop a slot that is not used; untested: on Amazon RDS, that setting is in the "
     "parameter group, and on Cloud SQL, it is a flag"},
};

Status not_readable(const SourceTable& table, const std::string& why, const std::string& next) {
  return make_error(ErrorId::kTableNotFollowed, table.text() + " " + why, {{"next", next}});
}

class Describer {
 public:
  Describer(Subscription wanted, const NewConnection& connection)
      : wanted_(std::move(wanted)),
        table_(wanted_.inputs.at(0).table),
        connection_(connection),
        snapshot_(wanted_, connection, {}),
        sql_(snapshot_.session()) {}

  StatusOr<Description> describe() {
    RS_RETURN_IF_ERROR(snapshot_.open().status());
    RS_ASSIGN_OR_RETURN(names, sql_.query("SELECT current_database(), current_schema()", {}, 2));
    if (names.size() != 1) return sql_.unexpected_response();
    table_.database = names[0][0];
    if (table_.capture.is_pattern && table_.name.schema.empty()) table_.name.schema = names[0][1];
    if (table_.query.empty() && !table_.capture.is_pattern) RS_RETURN_IF_ERROR(find_relation());
    RS_RETURN_IF_ERROR(wanted_.slot.empty() ? take_result_columns() : take_followed_table());
    found_.table = table_;
    const auto start = [this](const SourceTable& table) { return snapshot_.start_sample(table, found_.state); };
    RS_RETURN_IF_ERROR(take_sample(&snapshot_, start, *wanted_.rules, &found_));
    return found_;
  }

 private:
  Status find_relation() {
    RS_ASSIGN_OR_RETURN(found, sql_.query(kSourceRelation, {quote_table(table_.name)}, 2));
    if (found.empty() || !is_valid_name(found[0][0]))
      return not_readable(table_, "does not exist in the database " + table_.database,
                          table_.name.name.find('*') != std::string::npos
                              ? "a pattern of tables can only be followed: add changes=on or changes=events"
                              : "write postgres://HOST/DATABASE/SCHEMA.TABLE, with capital letters as in the catalog");
    table_.name.schema = found[0][0];
    if (wanted_.slot.empty() || found[0][1] == "r" || found[0][1] == "p") return Ok();
    return not_followed(
        table_, {"it is a view or a foreign table", "follow the tables that it is made of, or remove changes="});
  }

  Status take_result_columns() {
    RS_ASSIGN_OR_RETURN(fields, sql_.describe(select_rows(table_, {}) + " LIMIT 0"));
    if (fields.empty()) return not_readable(table_, "has no columns", "select a column");
    for (const SqlField& field : fields) {
      if (!is_valid_name(field.name) || std::ranges::count(fields, field.name, &SqlField::name) > 1)
        return not_readable(table_, "has an invalid or repeated column " + field.name, "rename it with AS");
      table_.columns.push_back({field.name, field.type, field.modifier, field.type});
    }
    std::vector<SourceColumn*> columns;
    for (SourceColumn& column : table_.columns) columns.push_back(&column);
    return table_.has_types ? SourceCatalog(&sql_).describe_types(columns) : Ok();
  }

  Status take_followed_table() {
    RS_RETURN_IF_ERROR(check_exceptions(table_));
    RS_RETURN_IF_ERROR(check_server());
    RS_ASSIGN_OR_RETURN(publication, read_named_publication());
    RS_ASSIGN_OR_RETURN(states, SourceCatalog(&sql_).read_tables(wanted_));
    size_t matches = 0;
    for (const TableState& state : states) {
      if (!is_matched(table_, state, states)) continue;
      RS_RETURN_IF_ERROR(check_table(state, publication));
      RS_RETURN_IF_ERROR(check_children(state, states));
      found_.state = state;
      ++matches;
    }
    if (matches == 0)
      return make_error(ErrorId::kTableNotFollowed,
                        absl::StrCat("no ", wanted_.owns_publication() ? "" : "published ", "table in the database ",
                                     table_.database, " matches ", table_.name.text()),
                        {{"next", "write postgres://HOST/DATABASE/SCHEMA.PATTERN, or create the first table"}});
    if (!table_.capture.is_pattern) take_columns(found_.state, &table_);
    if (table_.needs_capture_level() && !table_.has_types)
      return not_followed(table_,
                          {"a job under the rules of an older version needs a primary key, REPLICA IDENTITY FULL "
                           "for large values, and its own publication",
                           "start a new job, on a cluster after upgrading all nodes"});
    const Status connected = SourceLink(wanted_, connection_, true).sql.connect();
    if (error_id(connected) != ErrorId::kServerDenied) return connected;
    return not_followed(table_,
                        {report_of(connected).message,
                         "run ALTER ROLE with the user and REPLICATION; untested: on Cloud SQL the same, and on "
                         "Amazon RDS, grant it the role rds_replication instead"});
  }

  Status check_children(const TableState& state, std::span<const TableState> states) const {
    const TableName* const child = missed_child(wanted_, table_, state, states);
    if (child == nullptr) return Ok();
    return not_followed(
        {.name = state.name},
        {"table " + child->text() + " inherits from it, and the pattern does not include those rows",
         absl::StrCat("leave it out with except=", state.name.name, "; or read only its own rows with except=",
                      child->schema == table_.name.schema ? child->name : child->schema + ".*",
                      " and follow its children in another job")});
  }

  Status check_server() {
    const std::string conditions = absl::StrJoin(
        kServerObstacles, ", ", [](std::string* out, const ServerObstacle& each) { *out += each.condition; });
    RS_ASSIGN_OR_RETURN(rows, sql_.query("SELECT " + conditions, {wanted_.owns_publication() ? "t" : "f"},
                                         std::size(kServerObstacles)));
    if (rows.size() != 1) return sql_.unexpected_response();
    for (size_t i = 0; i < std::size(kServerObstacles); ++i)
      if (rows[0][i] == "t") return not_followed(table_, {kServerObstacles[i].why, kServerObstacles[i].next});
    return Ok();
  }

  StatusOr<PublicationState> read_named_publication() {
    if (wanted_.owns_publication()) return PublicationState();
    RS_ASSIGN_OR_RETURN(state, SourceCatalog(&sql_).read_publication(wanted_));
    const std::string name = quote_name(wanted_.publication()), subject = "the publication " + wanted_.publication();
    if (!state.exists)
      return not_followed(table_,
                          {subject + " does not exist in the database " + table_.database,
                           absl::StrCat("let ", table_.capture.is_pattern ? "a superuser" : "the table's owner",
                                        " run CREATE PUBLICATION ", name, " FOR ",
                                        table_.capture.is_pattern ? "TABLES IN SCHEMA " + quote_name(table_.name.schema)
                                                                  : "TABLE " + quote_table(table_.name),
                                        " WITH (publish_via_partition_root = true)")});
    if (state.has_all_operations || table_.capture.has_events) return state;
    return not_followed(table_, {subject + " lacks some kinds of changes",
                                 "run ALTER PUBLICATION " + name +
                                     " SET (publish = 'insert, update, delete, truncate'); or use changes=events"});
  }

  Status check_table(const TableState& state, const PublicationState& publication) {
    const SourceTable subject{.name = state.name};
    if (state.is_partitioned && sql_.server_version() < 130000)
      return not_followed(subject, {"it is partitioned, which needs PostgreSQL 13",
                                    "follow each partition, and combine them with `union`"});
    TableState unpublished = state;  // Another input of a job that is being updated may have published it.
    if (wanted_.owns_publication()) unpublished.membership = 0;
    std::optional<Obstacle> obstacle = obstacle_to(wanted_, wanted_.inputs[0], unpublished, publication, true);
    if (!obstacle) return Ok();
    if (obstacle->next.find("IDENTITY FULL") != std::string::npos) {
      RS_ASSIGN_OR_RETURN(partial, sql_.query(kPartialPublications, {absl::StrCat(state.oid)}, 1));
      if (!partial.empty())
        obstacle->next = "let the publication " + partial[0][0] +
                         " include all columns of the table, also generated ones, or its updates will fail; then " +
                         obstacle->next;
    }
    if (table_.capture.is_pattern) obstacle->next += "; or leave it out with except=" + state.name.name;
    return not_followed(subject, *obstacle);
  }

  Subscription wanted_;
  SourceTable& table_;
  const NewConnection& connection_;
  SqlSnapshot snapshot_;
  SqlSession& sql_;
  Description found_;
};
}  // namespace

StatusOr<Description> describe_on_server(Subscription wanted, const NewConnection& connection) {
  return Describer(std::move(wanted), connection).describe();
}
}  // namespace rs::postgres
