// `check --connect` with --cluster or --node: tries a job as `submit` would, and uploads and starts nothing.
#pragma once
#include <string>

#include "cli/client/backend.h"
#include "cli/console.h"
#include "embedded/run.h"

namespace rs {
// A task may run on any node, so each one tries its own connections unless `node` names one.
Status check_on_cluster(const std::string& cluster, const std::string& node, const RunOptions& run,
                        const Console& console, const ClientBackend& backend);
}  // namespace rs
