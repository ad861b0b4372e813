// The publication of a job's tables. It has the name of the job's slot, which needs no quotes.
#pragma once
#include <string>

#include "connectors/postgres/source/upstream.h"
#include "connectors/postgres/sql_session.h"

namespace rs::postgres {
// Creates it unless it exists, and drops those that killed runs have left. It must be older than the slot, because the
// server reads it as it was at each change.
Status publish(SqlSession* sql, const Subscription& subscription);
// Lets an existing publication include stored generated columns, if the server needs that in order to accept updates.
Status upgrade_publication(SqlSession* sql, const std::string& name);
StatusOr<int64_t> publish_other_tables(SqlSession* sql, const Subscription& subscription,
                                       int64_t known);  // See Upstream.
// These two also work in a replication session.
StatusOr<PublicationState> read_publication(SqlSession* sql, const Subscription& subscription);
Status drop_publication(SqlSession* sql, const std::string& name);
}  // namespace rs::postgres
