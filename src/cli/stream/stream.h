// `rainstorm stream create|set|ls|stat|append|cat|tail|rm`.
#pragma once
#include <functional>

#include "cli/client/api_client.h"

namespace rs {
bool is_stream_command(ClientCommand::Kind kind);

// Returns the exit code. `client` has not chosen its node yet. `cancelled` may be null.
StatusOr<int> run_stream_command(const ClientCommand& command, const Console& console, ApiClient* client,
                                 const std::function<bool()>& cancelled);
}  // namespace rs
