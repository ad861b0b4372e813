// `rainstorm dlq ls|show|replay|drop`: the quarantine of a job, on this machine or on a cluster.
#pragma once
#include "cli/client/api_client.h"

namespace rs {
bool is_dlq(ClientCommand::Kind kind);

// `client` has not chosen its node: a local quarantine needs none. `cancelled` may be null.
StatusOr<int> run_dlq(const ClientCommand& command, const Console& console, const ClientBackend& backend,
                      ApiClient* client, const std::function<bool()>& cancelled);
}  // namespace rs
