// The source and the sink of a `rainstorm run` that lie in a cluster or in another system: what they resolve to when
// the job first starts, and the sink's writer.
#pragma once
#include "connectors/job_connectors.h"
#include "embedded/external_ends.h"
#include "embedded/output_lock.h"
#include "embedded/run.h"
#include "embedded/state_record.h"
#include "io/clock.h"
#include "plan/plan.h"
#include "plan/sample/cluster_table.h"

namespace rs {
class ClusterQueue;
struct EmbeddedWorld;

class ClusterEnds {
 public:
  ClusterEnds(const RunOptions& options, const RunWatch& watch, io::Clock* clock, io::Random* random)
      : options_(options), watch_(watch), clock_(*clock), random_(*random) {}
  bool exist() const { return options_.job.reads_cluster() || options_.job.any_sink(&SinkSpec::on_cluster); }

  // Each fills in its part of the record, and waits while the cluster is away. A signal ends that with kCancelled.
  Status resolve_sources(StateJob* record);
  Status resolve_source(size_t input, StateJob* record);
  // Creates the output of one of the job's sinks if it is missing, with the header of a csv: sink, and returns its
  // config. `job` has its tables, and `record` its resolved sources.
  StatusOr<std::string> resolve_sink(const JobSpec& job, uint32_t branch, StateJob* record);
  Status check_external(const JobSpec& job);  // Tries the ends in other systems, and creates nothing.
  ExternalEnds& external();
  StatusOr<ExternalTable> resolve_external_source(size_t input) { return external().resolve(options_.job, input); }
  // For requests that wait in the same way. No guardian may be forked while the result exists, since it has threads.
  StatusOr<StorageCall> connect();

  struct Clients {
    std::shared_ptr<ClusterQueue> cluster;     // Null if the plan has no end in a cluster.
    std::unique_ptr<io::CallThreads> threads;  // Null if it has none in another system.
  };
  // Lets the tasks reach the ends of their plan, which may be that before an update. The result must outlive them.
  StatusOr<Clients> connect_job(const JobPlan& plan, const StateJob& record, EmbeddedWorld* world);
  // Frees what the cluster keeps for the sink of a job that will never write again. A failure is no error.
  void close_writer(const SinkSpecPhysical& sink, uint64_t job_id);

 private:
  Uuid new_id();
  ClusterAccess access(StorageClient* storage, io::CallThreads* threads, const StateJob& record, const Graph& graph);
  std::string free_label(const std::string& label, const Graph& graph);
  bool lock_label(const std::string& label, const Graph& graph);
  template <class Function>
  auto wait_on(ClusterQueue& queue, const Function& resolve, int64_t patience_ns) -> decltype(resolve(nullptr));
  template <class Function>
  auto wait_for(const Function& resolve, int64_t patience_ns) -> decltype(resolve(nullptr));

  const RunOptions& options_;
  const RunWatch& watch_;
  io::Clock& clock_;
  io::Random& random_;
  std::optional<ExternalEnds> external_;
  std::unique_ptr<io::Directory> directory_;
  std::vector<std::unique_ptr<OutputLock>> label_locks_;  // One for each stream that a run without a state writes.
};
}  // namespace rs
