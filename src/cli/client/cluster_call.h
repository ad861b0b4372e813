// Storage requests over the public API, for a `rainstorm run` whose source or sink lies in a cluster.
#pragma once
#include <string>

#include "cli/client/backend.h"
#include "cli/console.h"
#include "embedded/run.h"

namespace rs {
class ApiClient;

io::HttpCall storage_call(storage::Request request);  // Its answer is for storage::decode_reply.

// `cluster` and `node` are the values of --cluster and --node, or empty. Console and backend outlive the result.
ConnectCluster cluster_connector(const std::string& cluster, const std::string& node, const Console& console,
                                 const ClientBackend& backend);

// A node that starts a job may wait 40 s for each request to a server of another system.
constexpr int64_t kExternalAnswerMs = 300'000;

// Has a node try the external ends of a job. The result has the options of the tables that it has recognized there.
// `sink_content` is empty, or comes from encode_sink_content().
StatusOr<JobSpec> check_connections(const JobSpec& job, ApiClient* client, const std::string& sink_content = "");
}  // namespace rs
