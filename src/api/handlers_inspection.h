// The routes that an InspectionService answers.
#pragma once
#include <vector>

#include "api/routes.h"

namespace rs {
std::vector<Route> with_inspection_routes(std::vector<Route> routes);

// True for a change of a script that is answered by a table. Like one of psql, it goes on if its client leaves, because
// it would otherwise leave its pending views behind.
bool outlasts_client(const LateReply& reply);
}  // namespace rs
