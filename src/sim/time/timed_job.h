// The job of a workload that names queries. The real planner plans it, and the simulator then shrinks its sizes.
#pragma once
#include "sim/shape.h"

namespace rs::sim {
// The result has a graph without a policy, outputs, and the logs that are still to be written.
Job make_timed_job(const Workload& workload, io::SimWorld* world);
}  // namespace rs::sim
