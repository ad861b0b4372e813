// `rainstorm resume`, `update`, `wait` and `jobs rm`.
#pragma once
#include "cli/client/api_client.h"

namespace rs {
bool is_lifecycle_command(ClientCommand::Kind kind);

// `client` chooses its node once the arguments have been validated. `cancelled` may be null.
StatusOr<int> run_lifecycle_command(const ClientCommand& command, const Console& console, ApiClient* client,
                                    const std::function<bool()>& cancelled);
}  // namespace rs
