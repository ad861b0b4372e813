// The routes that an InspectionService answers.
#pragma once
#include <vector>

#include "api/routes.h"

namespace rs {
std::vector<Route> with_inspection_routes(std::vector<Route> routes);
}  // namespace rs
