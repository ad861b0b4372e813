// Tables are sampled before their job exists. These functions give a job of 0.4.0 the tables that it would have had
// then.
#pragma once
#include <algorithm>
#include <cstdint>
#include <string>

#include "format/data_type.h"
#include "plan/job.h"

namespace rs {
// The revision by which the tables of a job of `revision` are sampled. Release 0.4.0 used its own for all earlier jobs.
inline uint32_t sampling_revision(uint32_t revision) { return std::max(revision, kRevision040); }

// True if the source declares its types. Only then do its schema and its rows depend on the revision.
inline bool declares_types(const SourceSpec& source) {
  return source.codec != nullptr || source.connector().gives_rows;
}

// Gives the columns of a Parquet file the types that they had without Rules::has_all_parquet_types.
void use_released_types(DataType* type);
// Returns SourceTable::schema in a notation that all nodes of a job with these rules can read.
std::string schema_for_rules(const std::string& schema, const Rules& rules);

// Like kOnlySample, but it also names the revision to sample by. Nodes of 0.4.0 do not know it.
std::string sample_request(uint32_t revision);
}  // namespace rs
