// A node of 0.5.0 takes a job as its text, and what that lacks of its SQL in a field of its own.
#pragma once
#include "cli/client/fields.h"
#include "plan/job.h"

namespace rs {
// Adds the field `query` if the job was compiled from SQL. A request that a still earlier node refuses is repeated
// without it.
void add_query_field(const JobSpec& job, Json* body);
}  // namespace rs
