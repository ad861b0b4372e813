// Finds or creates the outputs of a job's sinks, one after another, and writes what it has found into their tasks.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "connectors/external/resolve.h"
#include "node/jobs/job_host.h"
#include "node/jobs/service_client.h"
#include "plan/job.h"

namespace rs {
class SinkResolution {
 public:
  struct Request {
    JobSpec job;
    std::vector<uint32_t>
        branches;      // The sinks to resolve (JobSpec::sinks). JobOutputs finds those that are HyDFS files.
    std::string name;  // Of the job.
    // In another system, the last sink goes by this, and each branch by an id of its own.
    std::optional<ExternalJob> external = {};
  };
  // The pointers must outlive this.
  SinkResolution(const JobHost::Deps* deps, ServiceClient* client, Request request, Graph* graph);
  std::optional<Status> step();  // Returns nothing while it waits.

 private:
  Status begin(uint32_t branch);
  std::vector<SinkSpecPhysical*> sinks_of(uint32_t branch);

  const JobHost::Deps& deps_;
  ServiceClient* const client_;
  const JobSpec job_;
  std::vector<uint32_t> branches_;  // Those that are left.
  const std::optional<ExternalJob> external_;
  const std::string name_;
  Graph& graph_;
  std::optional<Resolver> resolver_;
  std::optional<OneCall<StatusOr<std::string>>> call_;
};
}  // namespace rs
