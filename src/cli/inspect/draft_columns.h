// The columns of the tables that a draft names, which an editor lists and completes.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/client/fields.h"
#include "cli/inspect/script_tables.h"
#include "plan/job.h"

namespace rs {
// Returns the sources of a job as the tables of a query. Each includes a `parse` that follows it or its filters.
std::vector<ScriptTable> tables_of_job(const JobSpec& job);

// Returns the longest beginning of a one-liner that is a job.
std::optional<JobSpec> complete_part_of(std::string_view line);

// Returns a list of the schema DraftSource of docs/api/openapi.yaml. `run` returns the preview of a script. A table for
// which that has errors is left out.
Json describe_tables(const std::vector<ScriptTable>& tables, const std::function<Json(const std::string&)>& run);
}  // namespace rs
