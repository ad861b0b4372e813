// Tries a job's external ends with this node's connections, and starts nothing (JobRequest::only_connects).
#pragma once
#include <optional>
#include <string>

#include "connectors/external/resolve.h"
#include "node/jobs/job_host.h"
#include "plan/job.h"

namespace rs {
ExternalJob external_job(const JobHost::Deps& deps, const std::string& name);  // With a new UUID.

class ConnectionCheck {
 public:
  ConnectionCheck(const JobHost::Deps& deps, const JobSpec& job, const std::string& sink_content,
                  uint32_t cluster_level);
  // The result is the job with the options of the external tables that were recognized.
  std::optional<StatusOr<JobSpec>> take() { return call_.take(); }

 private:
  OneCall<StatusOr<JobSpec>> call_;
};
}  // namespace rs
