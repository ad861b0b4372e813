// Finds what one source of a job will read: its files, or its place in a stream or in another system.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "connectors/external/external.h"
#include "node/jobs/job_host.h"
#include "node/jobs/sink_resolution.h"
#include "plan/job.h"

namespace rs {

struct FoundSource {
  ResolvedSource source;
  std::vector<int64_t> object_dates = {};  // See ExternalInput::dates.
};

class SourceResolution {
 public:
  // `external` is needed if the source lies in another system. The pointers must outlive this.
  SourceResolution(const JobHost::Deps* deps, ServiceClient* client, const JobSpec& job, size_t input,
                   const std::optional<ExternalJob>& external);
  std::optional<StatusOr<FoundSource>> step();  // Returns nothing while it waits.

 private:
  const SourceSpec source_;
  std::optional<Resolver> resolver_;
  std::optional<OneCall<StatusOr<FoundSource>>> call_;
};

}  // namespace rs
