// How the compiler of SQL sees the sources of a query under each command. Console, backend and client outlive the
// results.
#pragma once
#include <functional>
#include <optional>

#include "cli/client/api_client.h"
#include "cli/client/backend.h"
#include "cli/console.h"
#include "embedded/source_facts.h"
#include "sql/compile.h"

namespace rs {
// The compiler accepts any name as a column of a source that is not looked at.
enum class SourceReach {
  kAll,
  kOffline,   // Only the local files that exist.
  kForSpark,  // Spark has its own clients, so a source in another system is left to it if this process cannot read it.
};
// `memory_bytes` is the job's limit, of which the tables of its lookups may take a part.
sql::InspectSource sources_of_run(InspectionDeps deps, SourceReach reach, const Console& console,
                                  uint64_t memory_bytes = 0);

// A node samples what lies in other systems, because it has the connections. `client` has chosen its node.
sql::InspectSource sources_of_submit(const Console& console, ApiClient* client);
StatusOr<InputSize> inspect_through_node(size_t input, ApiClient* client, JobSpec* job);

// A script can be changed while the server of one of its live tables is away. That table then has the columns with
// which the job reads it, if `recorded` finds them.
using FindTable = std::function<std::optional<SourceTable>(const SourceSpec&)>;
sql::InspectSource with_recorded_tables(sql::InspectSource inspect, FindTable recorded);
std::optional<size_t> input_of_source(const JobSpec& job, const SourceSpec& source);
}  // namespace rs
