// Identifies a job's inputs and measures its outputs for a snapshot, and compares them when the job is restored.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/snapshot/snapshot.h"
#include "plan/sample/cluster_table.h"

namespace rs {
struct JobEnds {
  const JobSpec& job;
  io::Directory* directory;
  StorageCall cluster;              // It is called only for an end in the cluster.
  bool reads_local_outputs = true;  // If false, each local output counts as empty.
};

// For each of JobSpec::sinks(), a number that grows with the output: bytes, offsets or versions of rows. It is 0 for an
// output that is empty or missing, and nothing for one that cannot be measured.
StatusOr<std::vector<std::optional<uint64_t>>> measure_outputs(const JobEnds& ends);
StatusOr<std::vector<InputId>> find_input_ids(const JobEnds& ends, const Graph& graph);
// Returns the checksums of the first files of each input.
StatusOr<std::vector<InputHead>> checksum_heads(const JobEnds& ends, const Graph& graph);

// Fails if a file, or a live input in the cluster, is not the one that the snapshot's job read.
Status check_same_inputs(const Snapshot& snapshot, const JobEnds& ends);
// Fails if rows are waiting for a stream or a file, which only a job in one process can deliver (I5).
Status check_backlogs_fit_cluster(const Snapshot& snapshot);
// Fails with kOutputAdvanced if the job could repeat rows, unless `may_repeat`. Returns warnings.
StatusOr<std::vector<std::string>> check_outputs_unchanged(const Snapshot& snapshot, const JobEnds& ends,
                                                           bool may_repeat);
}  // namespace rs
