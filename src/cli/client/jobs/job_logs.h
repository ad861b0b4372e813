// The logs of a job for readers who look for what has happened to it.
#pragma once
#include "cli/client/api_client.h"

namespace rs {
// Like run_job_logs() in jobs.h, but omits the lines with rates and output rows that a running job writes every second.
// They do not count toward the number of lines.
StatusOr<int> run_notable_job_logs(const ClientCommand& command, const Console& console, ApiClient* client);
}  // namespace rs
