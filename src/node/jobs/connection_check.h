// Tries a job's external ends with this node's connections, and starts nothing (JobRequest::only_connects).
#pragma once
#include <optional>
#include <string>

#include "connectors/external/resolve.h"
#include "node/jobs/job_host.h"

namespace rs {
ExternalJob external_job(const JobHost::Deps& deps, const std::string& name);  // With a new UUID.

class ConnectionCheck {
 public:
  ConnectionCheck(const JobHost::Deps& deps, const JobRequest& request, uint32_t cluster_level);
  // The result is the job's text with the options of the external tables that were recognized.
  std::optional<StatusOr<std::string>> take() { return call_.take(); }

 private:
  OneCall<StatusOr<std::string>> call_;
};
}  // namespace rs
