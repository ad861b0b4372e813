// Draws the job of a workload with `input = changes`, and plans it as `rainstorm run --state` would.
#pragma once
#include "sim/invariants.h"
#include "sim/shape.h"

namespace rs::sim {
Job make_changing_job(const Workload& workload, io::SimWorld* world, Verdict* verdict);
}  // namespace rs::sim
