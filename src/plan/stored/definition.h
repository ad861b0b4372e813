// The stored form of a job's sources, stages and sinks, and of its query (definition.proto).
#pragma once
#include <memory>
#include <string>
#include <string_view>

#include "base/status.h"
#include "plan/job.h"
#include "plan/query.h"

namespace rs {
// Returns what the plan of `planned` stores: its stages and its query, with the sources and sinks of `typed`, which
// lack their tables. It is null if the rules of the job store no definition.
std::shared_ptr<JobSpec> definition_of(const JobSpec& typed, const JobSpec& planned);

// The errors of decoding are kStateDamaged, and kJournalFormat if a later release has written what this one lacks.
std::string encode_definition(JobSpec job);
StatusOr<JobSpec> decode_definition(std::string_view bytes);
std::string encode_query(const QueryFacts& facts);  // It is empty for a job without SQL.
Status decode_query(std::string_view bytes, JobSpec* job);
}  // namespace rs
