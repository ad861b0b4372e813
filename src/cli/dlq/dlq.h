// `rainstorm dlq ls|show|replay|drop`: the quarantine of a job, on this machine or on a cluster.
#pragma once
#include "cli/client/api_client.h"

namespace rs {
bool is_dlq(ClientCommand::Kind kind);

// `client` has not chosen its node: a local quarantine needs none. `cancelled` may be null.
StatusOr<int> run_dlq(const ClientCommand& command, const Console& console, const ClientBackend& backend,
                      ApiClient* client, const std::function<bool()>& cancelled);

// Returns the command that lists the local quarantine at the absolute `path`. It uses the name that the user has typed
// if `dlq` would take that for the same file.
std::string dlq_list_command(const std::string& path, const std::string& typed, const std::string& working_directory);
}  // namespace rs
