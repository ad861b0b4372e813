// The output of a cluster job whose sink is no HyDFS file, as `dlq replay` appends to it: through the sink's connector,
// with a token that tells a repeated replay whether the first one was committed.
#pragma once
#include <string>

#include "cli/client/api_client.h"
#include "connectors/connector.h"

namespace rs {
// Changes when the output is removed and created again.
StatusOr<std::string> connector_output_identity(const SinkAddress& sink, ApiClient* client);

// Appends `lines` unless the writer's last append has this token. Each call needs an epoch no lower than the last.
Status append_once(const SinkAddress& sink, const storage::WriterId& writer, const std::string& token,
                   const std::string& lines, ApiClient* client);
}  // namespace rs
