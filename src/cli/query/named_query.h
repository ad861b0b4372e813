// The queries that were submitted under the name of a job, each with the one-liner that it was compiled to. A node
// knows a job only by that one-liner, and a later compilation may give another one, so the client keeps them in a file
// of the cluster (docs/internals/formats/job.md). Each `client` has chosen its node.
#pragma once
#include <string>

#include "cli/client/api_client.h"
#include "cli/client/fields.h"
#include "cli/query/query.h"

namespace rs {
StatusOr<std::string> script_of_job(const Json& job, ApiClient* client);  // Of one that serves views.
bool serves_script(const Json& job,
                   ApiClient* client);  // True if this job, which may be null, was submitted with --serve.

// Compiles the query, unless `job` was compiled from the same one. `job` is a node's answer, or null for a new job.
// Unless `may_change`, a query that gives another job than `job` fails with kNameTaken.
StatusOr<sql::CompiledQuery> compile_for_cluster(const Query& query, const Json& job, bool may_change,
                                                 const Console& console, ApiClient* client);

struct NamedQuery {
  std::string query;  // Query::identity()
  std::string line;   // What it was compiled to.
  std::string text;   // What the node was given as the text of the job.
};
Status keep_named_query(const std::string& name, const NamedQuery& entry, ApiClient* client);
void forget_named_queries(const std::string& name, ApiClient* client);  // A failure only leaves a small file behind.
std::string query_of_job(const Json& job, ApiClient* client);           // Empty if none is known.
}  // namespace rs
