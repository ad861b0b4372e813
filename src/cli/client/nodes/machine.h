// The commands for real machines: node init, join, start and stop; token; key.
#pragma once
#include "cli/client/api_client.h"

namespace rs {
// `node join` is one of them if it sets the machine up. Otherwise it tells a running node to enter the cluster again.
bool is_machine_command(const ClientCommand& command, const Console& console, const ClientBackend& backend);

// Returns the exit code: 0, or 11 if some nodes have not confirmed a revocation or a new key.
StatusOr<int> run_machine_command(const ClientCommand& command, const Console& console, const ClientBackend& backend,
                                  ApiClient* client);
}  // namespace rs
