// Turns a query into the job of `sql`, `run`, `check` or `export spark`.
#pragma once
#include "cli/option_table.h"
#include "cli/options.h"
#include "cli/query/query.h"

namespace rs {
// Sets the job of *to, whose state has been read from `options`. If that state began with the same query, its job is
// taken as it was compiled then. If there is nothing to run, the command becomes kDescribeQuery.
Status take_query(const Query& query, const CommandOptions& options, const Console& console,
                  const ClientBackend& backend, Invocation* to);

// Compiles the stages `sql` of a job that gets its rows from the caller, as that of `dlq replay --through` does.
StatusOr<JobSpec> without_query_stages(const JobSpec& job, const Console& console, io::Directory* files);
}  // namespace rs
