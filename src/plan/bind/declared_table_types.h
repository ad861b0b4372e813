// A source marks a declared type as inferred if some of its values need a wider one, such as Protobuf's Timestamp. A
// table cannot widen a column, and would take such a type for a guess.
#pragma once
#include "connectors/table_shape.h"
#include "plan/job.h"

namespace rs {
// Replaces each of those types by a final one that holds all its values, so that the table keeps a value or rejects it.
void settle_declared_types(const JobSpec& job, TableShape* shape);
}  // namespace rs
