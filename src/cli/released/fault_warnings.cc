#include "cli/released/fault_warnings.h"

#include <optional>
#include <string>

#include "api/target.h"
#include "cli/client/jobs/job_revision.h"
#include "node/jobs/job_files.h"
#include "node/released/job_faults.h"

namespace rs {
void add_fault_warnings(Json* job, ApiClient* client) {
  const std::string file = has(*job, "plan_file") ? text_in(*job, "plan_file") : spec_name(text_in(*job, "job"));
  const std::string target = "/api/v1/files/" + encode_component(file);
  if (!client->send({.target = target, .answer_ms = 1'000}).ok()) return;
  if (const std::optional<SubmittedJob> plan = plan_of_job(*job, *client))
    for (const std::string& warning : known_fault_warnings(*plan)) (*job)["warnings"].push_back(warning);
}
}  // namespace rs
