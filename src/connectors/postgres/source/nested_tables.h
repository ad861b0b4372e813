// Refuses a job that follows both a PostgreSQL table and one of its partitions, before the job starts.
#pragma once
#include <span>
#include <string_view>

#include "connectors/external/external.h"

namespace rs::postgres {
// `config` is the stored end of one of the job's `sources`. If that follows a partitioned table, this asks the server
// about the others, and blocks. Errors: kTableNotFollowed, and those of resolving the sources.
Status check_nested_tables(std::string_view config, std::span<const SourceAddress> sources,
                           const ExternalAccess& access);
}  // namespace rs::postgres
