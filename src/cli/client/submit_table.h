// The table of a job that is submitted. Nodes read no files to plan a job, so the submitter recognizes it.
#pragma once
#include <optional>

#include "cli/client/api_client.h"
#include "cli/client/local_file.h"
#include "plan/cluster_check.h"

namespace rs {
struct SubmittedTable {
  std::vector<std::string> paths;    // The local files that were looked at, in their order.
  std::optional<LocalInput> stream;  // Standard input, with the beginning that was looked at.
  TableOutline outline;
};

// Sets job->source.table, and the options that tell it to a node. `client` has chosen its node.
StatusOr<SubmittedTable> prepare_table(JobSpec* job, const ClientBackend& backend, ApiClient* client,
                                       const std::function<bool()>& cancelled);
}  // namespace rs
