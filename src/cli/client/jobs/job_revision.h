// Tells by which revision a cluster will run a job, so that the command can compile and sample it by the same one.
#pragma once
#include <optional>
#include <string>

#include "cli/client/api_client.h"
#include "cli/client/fields.h"
#include "control/submitted_job.h"
#include "plan/job.h"

namespace rs {
// A record keeps only the beginning of a text, and may end within a character.
std::string recorded_part(const std::string& text);

// Returns the job's plan, or nothing if it cannot be read, as when its state has expired. `job` is a node's answer.
std::optional<SubmittedJob> plan_of_job(const Json& job, ApiClient client);

// The newest revision that all nodes run, but at least that of 0.4.0. Errors are left to later requests.
uint32_t revision_of_new_jobs(ApiClient* client);

// Sets the revision of *job if one of its tables declares its types, and may choose a node for that. Errors are left to
// later requests.
void choose_revision(const ClientCommand& command, ApiClient* client, JobSpec* job);
}  // namespace rs
