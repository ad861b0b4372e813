// Resolves a source in another system, and recognizes its table on the way.
#pragma once
#include <optional>

#include "connectors/external/resolve.h"
#include "plan/job.h"

namespace rs {
// In place of the content of a sink, this asks a node only for the table of a job's source, as `submit` needs it.
constexpr char kOnlySample[] = "sample";

struct ExternalTable {
  ExternalInput input;
  std::optional<SourceTable> table;  // Missing if the source is no table.
};
// It blocks. A source that already has its table is not sampled.
StatusOr<ExternalTable> resolve_external_table(const JobSpec& job, size_t input, const ExternalJob& shared);
}  // namespace rs
