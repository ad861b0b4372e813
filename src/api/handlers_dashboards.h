// The routes of the dashboards of a job.
#pragma once
#include <vector>

#include "api/routes.h"

namespace rs {
std::vector<Route> with_dashboard_routes(std::vector<Route> routes);
}  // namespace rs
