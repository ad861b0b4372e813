// `rainstorm why JOB`: prints the diagnosis of a job on the cluster, or of one that serves views on this machine.
#pragma once
#include "cli/client/api_client.h"

namespace rs {
Status explain_job(const ClientCommand& command, const Console& console, ApiClient* client);

bool explains_state(const ClientCommand& command);  // It is `why` with the path of a state.
Status explain_state(const ClientCommand& command, const Console& console);
}  // namespace rs
