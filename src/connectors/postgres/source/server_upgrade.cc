#include "connectors/postgres/source/server_upgrade.h"

#include "absl/strings/numbers.h"
#include "base/variants.h"

namespace rs::postgres {
namespace {
// pg_upgrade begins a segment of the log with two records of 216 bytes, and then creates the slots, with a record of 56
// bytes each. Its two shutdowns follow, so a slot that was created after any later change is at least 480 bytes further
// on. Hints for the catalog may precede the slots, but a server that logs hints soon logs a whole page for one.
// pg_upgrade also gives template0 the first transaction id that the old server has not used.
constexpr const char* kUpgradeTrace = R"(SELECT (SELECT datfrozenxid FROM pg_database WHERE datname = 'template0'),
  EXISTS (SELECT FROM (SELECT xmin AS writer FROM pg_publication WHERE pubname <> $1
    UNION ALL SELECT xmin FROM pg_publication_rel UNION ALL SELECT xmin FROM pg_publication_namespace
    UNION ALL SELECT xmin FROM pg_inherits UNION ALL SELECT xmin FROM pg_enum
    UNION ALL SELECT xmin FROM pg_depend WHERE refclassid = 'pg_namespace'::regclass AND classid = 'pg_class'::regclass
      AND refobjid IN (SELECT pnnspid FROM pg_publication_namespace)) AS catalog WHERE age(writer) <= age(catalog_xmin))
FROM pg_replication_slots WHERE slot_name = $1 AND confirmed_flush_lsn - restart_lsn <= 56
  AND (restart_lsn - '0/0') % pg_size_bytes(current_setting('wal_segment_size')) BETWEEN 216 AND 600
    + 56 * (SELECT count(*) FROM pg_replication_slots WHERE slot_type = 'logical')
    + CASE WHEN 'on' IN (current_setting('data_checksums'), current_setting('wal_log_hints')) THEN 2048 ELSE 0 END)";
}  // namespace

StatusOr<std::optional<UpgradeTrace>> read_upgrade_trace(SqlSession* sql, const std::string& slot) {
  RS_ASSIGN_OR_RETURN(rows, sql->query(kUpgradeTrace, {slot}, 2));
  UpgradeTrace trace;
  if (rows.size() != 1 || !absl::SimpleAtoi(rows[0][0], &trace.first_transaction)) return std::nullopt;
  trace.has_later_commands = rows[0][1] == "t";
  return std::optional(trace);
}

// The ids of transactions wrap around.
Upgrade upgrade_since(const ReadPosition& position, const Inspection& seen) {
  if (!seen.upgrade || position.horizon == 0 || position.lsn == 0 || seen.slot.confirmed <= position.lsn)
    return Upgrade::kNone;
  const auto unknown = static_cast<int32_t>(seen.upgrade->first_transaction - position.horizon);
  if (unknown < 0) return Upgrade::kNone;
  return (unknown == 0 || broken(Variant::kPostgresTrustsUpgrade)) && !seen.upgrade->has_later_commands
             ? Upgrade::kComplete
             : Upgrade::kUnproven;
}
}  // namespace rs::postgres
