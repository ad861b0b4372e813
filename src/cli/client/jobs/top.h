// `rainstorm top`: the jobs of the cluster on a screen that follows them. Where there is no terminal, one table.
#pragma once
#include "cli/client/api_client.h"

namespace rs {
// `client` has chosen its node. The exit code.
StatusOr<int> run_top(const ClientCommand& command, const Console& console, const ClientBackend& backend,
                      ApiClient* client);
}  // namespace rs
