#include "connectors/postgres/preflight.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/postgres/batch_statements.h"
#include "connectors/postgres/catalog.h"
#include "connectors/postgres/column_types.h"
#include "connectors/postgres/described_rows.h"
#include "connectors/postgres/statements.h"
#include "connectors/postgres/triggers.h"

namespace rs::postgres {
namespace {
// Returns each column whose default takes numbers from a sequence that the user may not use, and that sequence.
constexpr const char* kListForbiddenSequences = R"(SELECT a.attname, s.oid::regclass FROM pg_attrdef f
  JOIN pg_attribute a ON a.attrelid = f.adrelid AND a.attnum = f.adnum
  JOIN pg_depend d ON d.classid = 'pg_attrdef'::regclass AND d.objid = f.oid AND d.refclassid = 'pg_class'::regclass
  JOIN pg_class s ON s.oid = d.refobjid WHERE f.adrelid = to_regclass($1)
  AND CASE WHEN s.relkind = 'S' THEN NOT has_sequence_privilege(s.oid, 'USAGE, UPDATE') END)";

// EXPLAIN runs nothing, but checks the privileges for columns and functions, and the replica identity.
Status explain(SqlSession* session, const std::string& statement, const std::vector<std::string>& parameters,
               const std::string& next) {
  const Status explained = session->change("EXPLAIN " + statement, parameters).status();
  if (error_id(explained) != ErrorId::kTableUnfit) return explained;
  ErrorReport report = report_of(explained);
  if (std::ranges::count(report.details, "next", &ErrorDetails::value_type::first) == 0)
    report.details.emplace_back("next", next);
  return make_error(ErrorId::kTableUnfit, report.message, report.details);
}

Status check_may_create(SqlSession* session, const TableName& table) {
  RS_ASSIGN_OR_RETURN(rows, session->query("SELECT has_schema_privilege($1, 'CREATE')", {table.schema}, 1));
  if (has_one_value(rows, "t")) return Ok();
  return unfit_table(
      table, "does not exist, and the user may not create it",
      absl::StrCat("GRANT CREATE ON SCHEMA ", quote_name(table.schema), " to the user, or create the table"));
}

Status check_shape(SqlSession* session, const TableMapping& mapping, const RowShape& shape, const char* alternative) {
  const auto columns = static_cast<size_t>(std::ranges::count(shape, Presence::kValue));
  if (columns == 0) return Ok();
  return explain(session, insert_rows(mapping, shape), std::vector<std::string>(columns, "{}"),
                 absl::StrCat("GRANT ", mapping.key.empty() ? "INSERT" : "SELECT, INSERT, UPDATE", " ON ",
                              quote_table(mapping.table.name), " to the user", alternative));
}

Status check_deletions(SqlSession* session, const TableMapping& mapping) {
  const TableName& name = mapping.table.name;
  if (mapping.table.has_row_security) RS_RETURN_IF_ERROR(check_deletion_policy(session, name));
  RowShape shape(mapping.table.columns.size(), Presence::kAbsent);
  for (const TableMapping::KeyColumn& key : mapping.key) shape[key.column] = Presence::kValue;
  return explain(session, delete_rows(mapping, shape), std::vector<std::string>(mapping.key.size(), "{}"),
                 "GRANT DELETE ON " + quote_table(name) + " to the user");
}

Status check_existing_table(SqlSession* session, const Target& target, Table table, bool only_checks) {
  RS_ASSIGN_OR_RETURN(mapping, match_table(session, target, std::move(table)));
  const TableColumns& columns = mapping.table.columns;
  RowShape shape(columns.size(), Presence::kAbsent);
  for (const TableShape::Column& planned : target.shape.columns)
    shape[find_column(columns, planned.name, true).value()] = Presence::kValue;
  for (const TableMapping::KeyColumn& key : mapping.key) shape[key.column] = Presence::kValue;
  RS_RETURN_IF_ERROR(check_shape(session, mapping, shape, ""));
  if (target.shape.has_signs) RS_RETURN_IF_ERROR(check_deletions(session, mapping));
  if (!only_checks) return Ok();
  RS_ASSIGN_OR_RETURN(sequences, session->query(kListForbiddenSequences, {quote_table(target.table)}, 2));
  for (const auto& row : sequences)
    if (const std::optional<uint32_t> column = find_column(columns, row[0], false);
        column && shape[*column] == Presence::kAbsent)
      return unfit_table(target.table, "numbers its column " + row[0] + " from a sequence that this user may not use",
                         "GRANT USAGE ON SEQUENCE " + row[1] + " to the user");
  if (!target.shape.open) return Ok();
  for (size_t i = 0; i < columns.size(); ++i)
    if (!columns[i].is_generated) shape[i] = Presence::kValue;
  return check_shape(session, mapping, shape, ", or name the columns of the rows with `select`");
}

Status prepare_progress_table(SqlSession* session, const std::string& schema, bool only_checks) {
  const TableName name{schema, std::string(kProgressTable)};
  RS_ASSIGN_OR_RETURN(table, read_table(session, name, true));
  if (!table) {
    RS_RETURN_IF_ERROR(check_may_create(session, name));
    return only_checks ? Ok() : session->create(create_progress_table(schema));
  }
  const std::string next = "GRANT SELECT, INSERT, UPDATE ON " + quote_table(name) + " to the user";
  RS_RETURN_IF_ERROR(explain(session, fence_writer(schema), {"", "0", ""}, next));
  return explain(session, advance_writer(schema), {"", "0", "0", "0", ""}, next);
}

Status check_server(SqlSession* session, bool writes_in_order) {
  RS_ASSIGN_OR_RETURN(read_only, session->query("SHOW transaction_read_only", {}, 1));
  if (!has_one_value(read_only, "off"))
    return make_error(ErrorId::kServerUnfit, "the database is read-only", {{"next", "connect to the primary server"}});
  RS_RETURN_IF_ERROR(explain(session, end_older_transactions(), {"rainstorm"},
                             "let the user read pg_stat_activity and call pg_terminate_backend()"));
  return writes_in_order ? session->run("DO 'BEGIN END'") : Ok();
}
}  // namespace

StatusOr<Placement> run_preflight(SqlSession* session, Target* target, bool only_checks) {
  RS_CHECK(!target->creates_table, "the job has not been resolved");
  const bool upserts = !target->shape.key.empty();
  RS_RETURN_IF_ERROR(session->begin("rainstorm", true));
  RS_ASSIGN_OR_RETURN(schema, find_schema(session, target->table));
  target->table.schema = schema;
  RS_RETURN_IF_ERROR(ReplicationRole().choose(session, target->table, target->triggers));
  RS_ASSIGN_OR_RETURN(table, read_table(session, target->table, upserts));
  const bool is_described = takes_described_rows(target->shape);  // The columns are known only with the first rows.
  RS_RETURN_IF_ERROR(check_server(session, upserts || (table && table->has_row_security)));
  if (table && !is_described) RS_RETURN_IF_ERROR(check_existing_table(session, *target, *table, only_checks));
  if (!table) {
    RS_RETURN_IF_ERROR(check_may_create(session, target->table));
    RS_RETURN_IF_ERROR(missing_columns({}, target->shape, "").status());
  }
  RS_RETURN_IF_ERROR(prepare_progress_table(session, schema, only_checks));
  RS_RETURN_IF_ERROR(session->run("COMMIT"));
  return Placement{schema, !table};
}
}  // namespace rs::postgres
