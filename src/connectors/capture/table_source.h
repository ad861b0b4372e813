// One input of a job that is a PostgreSQL table or query. The server cannot send the same rows again, so the position
// of each epoch holds its lines. Offsets count the bytes of all lines so far.
#pragma once
#include <memory>

#include "connectors/external/external.h"

namespace rs::postgres {
std::unique_ptr<Source> open_table_source(const SourceContext& context, const ExternalEnd& end,
                                          const ExternalAccess& access);
}  // namespace rs::postgres
