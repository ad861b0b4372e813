// The table of a job that is submitted. Nodes read no files to plan a job, so the submitter recognizes it.
#pragma once
#include <map>
#include <optional>

#include "cli/client/api_client.h"
#include "cli/client/files/local_file.h"
#include "plan/lowering/cluster_check.h"
#include "plan/sample/cluster_table.h"

namespace rs {
struct SubmittedTable {
  std::map<size_t, std::vector<std::string>> paths;  // By input: the local files that were sampled, in their order.
  std::unique_ptr<std::string> stream_schema = std::make_unique<std::string>();  // The reads of `stream` set it.
  std::optional<LocalInput> stream;  // Standard input, with the beginning that was looked at.
  std::string header;                // Of a csv: sink. The submitter writes it.
  // If a source is a live CSV table, the job with the options that were recognized. The cluster keeps it in place of
  // the typed text, which is how a later update finds them.
  std::optional<JobSpec> typed;
};

// Sets the table of each source, and the options that tell it to a node. `earlier` is the job that this
// one continues, or an empty one. `client` has chosen its node.
StatusOr<SubmittedTable> prepare_table(JobSpec* job, const JobSpec& earlier, const ClientBackend& backend,
                                       ApiClient* client, const std::function<bool()>& cancelled);
bool has_table(const JobSpec& job);  // As one of its sources, or as its sink.
bool has_local_input(const JobSpec& job);
// True for a csv: sink on the cluster, whose header the submitter writes.
inline bool needs_header(const SinkSpec& sink) {
  return sink.csv && sink.on_cluster() && !sink.is_external() && sink.partitions.empty();
}
// The cluster writes the rows of a local parquet: sink as JSON. Before that sink, `words | count` has two columns, and
// before json: it has them only with a `by`, which this adds.
void plan_parquet_as_json(JobSpec* job);

StorageCall storage_calls(ApiClient* client);  // The first call chooses a node if the client has none.
Status cannot_follow_local_file();             // kNotYet
}  // namespace rs
