// The table of a job that is submitted. Nodes read no files to plan a job, so the submitter recognizes it.
#pragma once
#include <optional>

#include "cli/client/api_client.h"
#include "cli/client/local_file.h"
#include "plan/cluster_check.h"
#include "plan/table/cluster_table.h"

namespace rs {
struct SubmittedTable {
  std::vector<std::string> paths;    // The local files that were looked at, in their order.
  std::optional<LocalInput> stream;  // Standard input, with the beginning that was looked at.
  std::string header;                // Of a csv: sink. The submitter writes it.
  // If the source is a live CSV table, the job with the options that were recognized. The cluster keeps it in place of
  // the typed text, which is how a later update finds them.
  std::string typed;
};

// Sets job->source.table, and the options that tell it to a node. `earlier_text` is that of the job which this one
// continues, or empty. `client` has chosen its node.
StatusOr<SubmittedTable> prepare_table(JobSpec* job, const std::string& earlier_text, const ClientBackend& backend,
                                       ApiClient* client, const std::function<bool()>& cancelled);
inline bool has_table(const JobSpec& job) { return job.source.format != TableFormat::kNone || job.sink.is_table(); }

StorageCall storage_calls(ApiClient* client);
Status cannot_follow_local_file();  // kNotYet
}  // namespace rs
