// The publication that a job creates for its tables. It has the name of the job's slot, which needs no quotes.
#pragma once
#include <span>
#include <string>

#include "connectors/postgres/source/upstream.h"
#include "connectors/postgres/sql_session.h"

namespace rs::postgres {
// See Upstream. It also drops the publications that killed runs have left. A new one must be older than the slot,
// because the server reads it as it was at each change.
StatusOr<bool> publish(SqlConnection* wire, SqlSession* sql, const Subscription& subscription,
                       std::span<const TableName> added, std::span<const TableName> removed);
// Lets an existing publication include stored generated columns, if the server needs that in order to accept updates.
Status upgrade_publication(SqlSession* sql, const std::string& name);
Status drop_publication(SqlSession* sql, const std::string& name);
}  // namespace rs::postgres
