// `rainstorm submit`: a job for the cluster, and its output as it is committed.
#pragma once
#include "cli/client/api_client.h"

namespace rs {
// `client` chooses its node when the job can be read. `cancelled` may be null: then it is an interrupt. It ends what is
// shown; a job that was submitted goes on. `tuples_in`, unless null, gets the number of lines that a finished job read.
StatusOr<int> run_submit(const ClientCommand& command, const Console& console, const ClientBackend& backend,
                         ApiClient* client, const std::function<bool()>& cancelled, uint64_t* tuples_in = nullptr);
}  // namespace rs
