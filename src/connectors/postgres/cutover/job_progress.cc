#include "connectors/postgres/cutover/job_progress.h"

#include "absl/strings/str_cat.h"
#include "connectors/postgres/source/source_catalog.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
// The names of a writer and of a slot both have the job's UUID (docs/internals/formats/postgres.md).
constexpr const char* kSlotsOfJobs = R"(SELECT substr(slot_name, 11, 32), slot_name, active FROM pg_replication_slots
  WHERE database = current_database() AND slot_name ~ '^rainstorm_[0-9a-f]{32}_[0-9a-f]{8}$'
  AND substr(slot_name, 11, 32) = ANY ($1::text[]) ORDER BY active DESC, confirmed_flush_lsn DESC NULLS LAST LIMIT 1)";

std::string progress_of_copy(const CopyEnds& ends) {
  return quote_table({ends.copy_pattern().schema, std::string(kProgressTable)});
}
}  // namespace

StatusOr<std::optional<CopyingJob>> find_copying_job(CopyEnds* ends) {
  SqlSession& copy = ends->copy_link->sql;
  RS_ASSIGN_OR_RETURN(exists, copy.query("SELECT to_regclass($1) IS NOT NULL", {progress_of_copy(*ends)}, 1));
  if (!has_one_value(exists, "t")) return std::nullopt;
  RS_ASSIGN_OR_RETURN(jobs,
                      copy.query(absl::StrCat("SELECT ARRAY(SELECT left(writer, 32) FROM ", progress_of_copy(*ends),
                                              " WHERE target = $1 OR strpos(target, '*') > 0 AND $1 LIKE "
                                              "replace(target, '*', '%'))"),
                                 {ends->copy_pattern().name}, 1));
  if (jobs.size() != 1) return copy.unexpected_response();
  RS_ASSIGN_OR_RETURN(slots, ends->source_link->sql.query(kSlotsOfJobs, {jobs[0][0]}, 3));
  if (slots.empty()) return std::nullopt;
  return CopyingJob{slots[0][0], slots[0][1], slots[0][2] == "t"};
}

StatusOr<bool> has_read_until(CopyEnds* ends, const CopyingJob& job, Lsn lsn) {
  RS_ASSIGN_OR_RETURN(
      rows, ends->source_link->sql.query("SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = $1",
                                         {job.slot}, 1));
  return rows.size() == 1 && parse_lsn(rows[0][0]) >= lsn;
}

// A transaction of the sink begins by updating its row.
StatusOr<SinkActivity> sink_activity(CopyEnds* ends, const CopyingJob& job) {
  SqlSession& copy = ends->copy_link->sql;
  RS_ASSIGN_OR_RETURN(rows, copy.query(absl::StrCat("SELECT sum(appends), bool_or(EXISTS (SELECT FROM pg_locks WHERE "
                                                    "transactionid = p.xmax)) FROM ",
                                                    progress_of_copy(*ends), " p WHERE starts_with(writer, $1)"),
                                       {job.id}, 2));
  if (rows.size() != 1) return copy.unexpected_response();
  return SinkActivity{rows[0][0], rows[0][1] == "t"};
}
}  // namespace rs::postgres
