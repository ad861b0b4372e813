// Gives the columns of a copy the types that they have in its source (Target::source). Only built-in types are known to
// mean the same on both servers, so any other becomes text.
#pragma once
#include <span>
#include <string>
#include <vector>

#include "connectors/postgres/sql_session.h"

namespace rs::postgres {
// Replaces the job's types of new columns if the target is an exact copy, and warns of those that become text.
Status take_source_types(SqlSession* session, const Target& target, TableColumns* columns,
                         std::vector<std::string>* notes);

// Returns the columns among `names` that cannot hold all values of their source any more, with the types that they
// need. A varchar grows, and any other gets the job's type, since its present values may not fit the source's.
StatusOr<TableColumns> outgrown_columns(SqlSession* session, const Target& target, const Table& table,
                                        std::span<const std::string> names, std::vector<std::string>* notes);
}  // namespace rs::postgres
