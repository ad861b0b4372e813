// Sends a submission so that it starts at most one job, even if responses are lost.
#pragma once
#include "cli/client/api_client.h"
#include "cli/client/fields.h"

namespace rs {
struct SentSubmission {
  StatusOr<Json> job;
  bool may_use_uploads = true;  // False only if it is certain that no job reads the input of this submission.
  bool lacks_files = false;     // An older node got the job's programs, but not the files that they need.
};

// Adds a random request id to `body`. If the node is lost, the same request goes to another node. A node of an older
// version refuses the id. Unless `needs_new_node` is set, it gets the request without the id, and only once.
SentSubmission send_submission(Json body, bool needs_new_node, bool is_external, ApiClient* client);

bool is_new_job(const Json& answer);  // The submission started the job instead of finding it by its name.
}  // namespace rs
