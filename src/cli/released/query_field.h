// A node of 0.5.0 takes a job as its text, and what that lacks of its SQL in a field of its own.
#pragma once
#include "cli/client/fields.h"
#include "plan/job.h"

namespace rs {
// True if a cluster whose new jobs get this revision has such a node.
inline bool takes_only_text(uint32_t revision) { return revision <= kRevision050; }

// Adds the field `query` if the job was compiled from SQL. A request that a still earlier node refuses is repeated
// without it.
void add_query_field(const JobSpec& job, Json* body);
}  // namespace rs
