// `rainstorm why JOB`: prints the diagnosis that the cluster has made of a job.
#pragma once
#include "cli/client/api_client.h"

namespace rs {
Status explain_job(const ClientCommand& command, const Console& console, ApiClient* client);
}  // namespace rs
