// Spares a job the wait for open transactions when it has only empty tables to copy.
#pragma once
#include <memory>

#include "connectors/capture/followed_tables.h"
#include "connectors/postgres/source/upstream.h"

namespace rs::postgres {
// Returns a snapshot that waits for no transaction if all tables to copy are empty, and otherwise null. They must have
// been reviewed since they were published.
StatusOr<std::unique_ptr<Snapshot>> snapshot_without_rows(const FollowedTables& tables, Upstream* upstream);
}  // namespace rs::postgres
