// A job with two logs and a view of each, for the isolation of failures (design.md I1 to I4). After each epoch, a view
// must equal its query on the lines that the source has recorded, unless one of those fails or its log is not filled.
#pragma once
#include "sim/invariants.h"
#include "sim/shape.h"

namespace rs::sim {
Job make_job_with_failing_tables(const Workload& workload, io::SimWorld* world, Verdict* verdict);
}  // namespace rs::sim
