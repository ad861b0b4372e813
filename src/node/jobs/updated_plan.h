// Makes the next layout of a cluster's job from the request to update it. lifecycle/update.h plans its tasks. Pure.
#pragma once
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "api/job_service.h"
#include "control/job_record.h"
#include "control/submitted_job.h"
#include "lifecycle/repair_plan.h"
#include "node/jobs/requested_job.h"
#include "plan/bind/lookup_tables.h"
#include "plan/plan.h"

namespace rs {
struct UpdatedPlan {
  // The next layout. It still has the old job's programs and files, and a new output has no id yet.
  SubmittedJob job;
  std::optional<Scaling> scaling;
  std::vector<std::string> changes;  // For people. Empty if the request changes nothing in the plan.
  // A graph with the tasks of the old plan that treats each line as the new job does, if there is one. It can finish
  // the recorded epochs on which the old job fails.
  std::optional<Graph> fallback;
  std::optional<Graph> without_removed = {};  // For use if there is no fallback. See without_removed_programs().
  RepairPlan repair = {};                     // For use if there is neither.
  JobSpec spec = {};                          // What `job` was planned from.
  std::vector<uint32_t> added_sinks = {};     // Those of JobSpec::sinks() that have to be resolved.
  std::vector<uint32_t> read_groups = {};     // These three are those of JobChange.
  std::vector<std::string> warnings = {};
  bool changes_views = false, reads_history = false;  // See JobChange.
  std::vector<std::string> backfilled_views = {};     // The same.
  std::vector<std::string> notices = {};
};

struct AddedInput {
  ResolvedInput input;
  InputDates dates;
};
// The inputs that an update adds. They must be resolved before it is planned.
struct AddedInputs {
  JobSpec job;
  std::vector<size_t> missing = {};
  std::map<size_t, AddedInput> found = {};
};

struct ClusterSetting {
  size_t nodes = 1;  // The live ones.
  PinnedTables tables = {};
  std::map<size_t, AddedInput> added = {};
  // Resolves an input that the job already has: as a ResolveAgain does, or with `as_added` as a first start does. While
  // the answer is not there, it fails, and the caller plans again later.
  std::function<StatusOr<AddedInput>(const JobSpec& job, size_t input, bool as_added)> resolve = nullptr;
  int64_t wall_ns = 0;
  bool runs_circuits = false;  // All nodes can.
};
StatusOr<AddedInputs> find_added_inputs(const SubmittedJob& job, const JobRecord& record, const JobRequest& request,
                                        const RequestedJob& requested, const ClusterSetting& setting);

// The job with its source and sink as they were typed, and its stages as they were planned. Errors: kUpdateRefused.
// If it has several pipelines, its sources of JSON have the tables with which it was planned.
StatusOr<JobSpec> stored_job(const SubmittedJob& job);
// Returns that job for a new plan, or null if the plan stores none.
std::shared_ptr<const JobSpec> job_to_store(const JobSpec& typed, const JobSpec& planned);
// The definition of `job` after its graph has been replaced by plan.fallback.
std::shared_ptr<const JobSpec> definition_of_fallback(const SubmittedJob& job, const UpdatedPlan& plan);
// A job can have a query only if its rules store its definition. Errors: kBadValue.
Status check_query_by_rules(const JobSpec& job);

// `job` is the plan that `record` names. An option that the request leaves at its
// default keeps its value, and a negative rate removes the limit. Fails with kUpdateRefused, or as a submission would.
StatusOr<UpdatedPlan> plan_cluster_update(const SubmittedJob& job, const JobRecord& record, const JobRequest& request,
                                          const RequestedJob& requested, const ClusterSetting& setting);
// True if the plan has logs for an InPlaceFill: first those of earlier attempts, and last one for the circuit.
bool has_logs_for_fill_in_place(const Graph& before, const Graph& after);
}  // namespace rs
