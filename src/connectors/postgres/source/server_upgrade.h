// Whether pg_upgrade has moved the job's slot to a new log, and whether the job can have missed anything by that
// (docs/internals/design/postgres.md#the-replication-slot).
#pragma once
#include "connectors/capture/position.h"
#include "connectors/postgres/sql_session.h"

namespace rs::postgres {
// Returns nothing unless the slot is unused, and stands where pg_upgrade creates one. REQUIRES: version 17 or later.
StatusOr<std::optional<UpgradeTrace>> read_upgrade_trace(SqlSession* sql, const std::string& slot);

enum class Upgrade : uint8_t {
  kNone,
  kComplete,  // The job has read every transaction of the old server, and the slot has all of the new one.
  kUnproven,  // There are transactions of which the job knows nothing.
};
Upgrade upgrade_since(const ReadPosition& position, const Inspection& seen);
}  // namespace rs::postgres
