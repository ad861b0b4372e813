// What a job reads and runs on this machine goes to the cluster before the job does: local inputs and programs become
// files of HyDFS, and the job names those.
#pragma once
#include <string>
#include <vector>

#include "api/job_service.h"
#include "cli/client/api_client.h"
#include "cli/client/submit_table.h"
#include "plan/job.h"

namespace rs {
struct ShippedJob {
  std::string text;  // over hydfs:
  std::vector<JobProgram> programs;
  std::vector<std::string> uploads;  // Files that were made for this job alone; they go if it is refused.
};

// `line` is the text of `job`. `client` has chosen its node. What fails, or is cancelled, leaves no upload behind.
StatusOr<ShippedJob> ship_job(const std::string& line, const JobSpec& job, SubmittedTable* table,
                              const Console& console, const ClientBackend& backend, ApiClient* client,
                              bool shows_progress, const std::function<bool()>& cancelled);
void remove_uploads(const ShippedJob& job, ApiClient* client);
}  // namespace rs
