// `rainstorm tap JOB.STAGE`: prints a live sample of a stage's output until the job ends.
#pragma once
#include <functional>

#include "cli/client/api_client.h"

namespace rs {
// `client` has chosen its node. `cancelled` may be null.
StatusOr<int> run_tap(const ClientCommand& command, const Console& console, ApiClient* client,
                      const std::function<bool()>& cancelled);
}  // namespace rs
