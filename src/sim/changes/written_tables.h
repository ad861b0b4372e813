// Clients commit transfers and events to two tables of a job, and send a commit again if it is not answered. The views
// must have each commit whole and at most once, and must have those that were confirmed (design.md W1 to W4).
#pragma once
#include "sim/invariants.h"
#include "sim/shape.h"

namespace rs::sim {
Job make_job_with_written_tables(const Workload& workload, io::SimWorld* world, Verdict* verdict);
}  // namespace rs::sim
