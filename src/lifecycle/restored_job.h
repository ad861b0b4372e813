// A job as a snapshot holds it, and the rules by which a new job continues it
// (docs/internals/design/updates.md#snapshots-of-jobs). `submit --from-snapshot` and `run --from-snapshot` share them.
// Pure.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "lifecycle/job_change.h"
#include "plan/plan.h"

namespace rs {
// A run of the records of one task's log, each preceded by its length as a varint.
struct LogPart {
  uint32_t task = 0;
  std::string name;  // Of its file, in the snapshot or in HyDFS.
  uint64_t records = 0;
  Uuid id = {};  // In HyDFS.
};

struct RestoredJob {
  JobIdentity identity;
  Graph graph;
  Epoch epoch;  // Every log ends with it. Zero: the job had committed nothing, and there are no logs.
  std::vector<LogPart> logs = {};  // The parts of each task are in order.
  bool former_ends = false;        // See JobRevision.
  bool restarts_input = false;     // The logs of the sources hold no positions, so the inputs are resolved anew.
  std::shared_ptr<const JobSpec> definition = {};  // See StoredPlan.
};
std::string encode_restored_job(const RestoredJob& job);
StatusOr<RestoredJob> decode_restored_job(std::string_view bytes);  // Errors: kBadSnapshot.
Status check_restored_job(const RestoredJob& job);                  // The same.

Status snapshot_refused(const std::string& why, const std::string& next);

// Has `job` planned by the rules that the old job began with. Fails unless it has as many inputs.
Status keep_rules(const RestoredJob& old, JobSpec* job);
// A stream may have lost its beginning if the job has a position in it. `old` is null unless the job is restored.
SourceSpec source_to_resolve(const RestoredJob* old, SourceSpec source);
// *found is what `source` resolves to now. It becomes what the recorded positions refer to.
Status continue_input(const RestoredJob& old, size_t input, const SourceSpec& source, ResolvedInput* found);
// *graph was planned from `identity` with as many source tasks as the old job had. Returns, for each of its groups, the
// old group whose logs it takes over; sinks have none. Fails if any state would be lost or would change its meaning.
StatusOr<std::vector<std::optional<uint32_t>>> continue_stages(const RestoredJob& old, const JobIdentity& identity,
                                                               bool is_on_cluster, Graph* graph);

bool reads_fixed_files(std::string_view scheme);  // The source reads a finite list of local or HyDFS files.
bool has_replication_slot(const Graph& graph);    // A source of the job keeps its position on the server.
}  // namespace rs
