// How the commands send the definition of a job to a node, and how they learn that of a job on the cluster.
#pragma once
#include <string>

#include "base/definition_facts.h"
#include "cli/client/api_client.h"
#include "cli/client/fields.h"
#include "plan/job.h"

namespace rs {
// Adds the job as the cluster runs it, and as it was typed. Each must have the text that its stages are part of (see
// as_printed()). While a node of an earlier release is alive, only the texts and the query are added.
void add_job_fields(const JobSpec& job, const JobSpec& typed, ApiClient* client, Json* body);

// In these two, `job` is a node's answer.
DefinitionFacts facts_in(const Json& job);
// Reads the job's plan. The result has the ends that were typed, and the whole typed text.
JobSpec definition_of_job(const Json& job, ApiClient* client);
}  // namespace rs
