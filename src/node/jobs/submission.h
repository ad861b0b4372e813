// Starts a new job: looks up its inputs and programs, plans it, creates its outputs and stores the plan. One
// transaction then creates the record with a first assignment, together with the job's name and request id. If it ends
// before that, it leaves an unused job number and perhaps empty outputs behind.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "connectors/external/resolve.h"
#include "control/job_claim.h"
#include "node/jobs/job_host.h"
#include "node/jobs/job_outputs.h"
#include "node/jobs/plan_amendment.h"
#include "node/jobs/requested_job.h"
#include "node/jobs/service_client.h"
#include "node/jobs/shipment_lookup.h"
#include "node/jobs/sink_resolution.h"
#include "node/jobs/snapshot_import.h"
#include "node/jobs/source_resolution.h"
#include "plan/job.h"
#include "plan/lowering/planned_stage.h"
#include "plan/plan.h"

namespace rs {
class Submission {
 public:
  using Done = std::function<void(StatusOr<JobAnswer>)>;
  // `done` gets is_conflict() if the claim no longer holds. Nothing was started then.
  Submission(JobHost* host, JobRequest request, RequestedJob requested, JobClaim claim, Done done);
  ~Submission();  // a record that is being written may come to be
  Submission(const Submission&) = delete;
  Submission& operator=(const Submission&) = delete;
  void step();  // after the loop was woken

 private:
  void begin();
  void reserve();
  void read_snapshot();
  void resolve_source();
  void begin_source();
  void resolve_sink();
  void look_up_shipment();
  StatusOr<JobPlan> plan_tasks(const JobSpec& job, uint32_t living) const;
  Status explained_plan_error(const Status& error, uint32_t living) const;
  void plan();
  Status scale(const std::vector<PlannedStage>& stages);
  void choose_rules();
  void check_releases();
  void check_output();
  void delete_outputs(std::vector<storage::FileChange> doomed);
  void open_output();
  void find_files();
  void write_spec();
  void write_record();
  void prepare(const std::string& name);
  void finish(StatusOr<JobAnswer> answer);
  const files::Deps& files() const { return host_.deps().files; }

  JobHost& host_;
  const JobRequest request_;
  JobClaim claim_;
  const Done done_;
  const int64_t begun_ns_;
  files::Calls calls_;
  JobSpec parsed_;
  const JobSpec typed_;
  SubmittedJob job_;
  JobRecord record_;
  ServiceClient client_;
  std::optional<Resolver> output_resolver_;  // It is set while it waits.
  std::optional<ExternalJob> external_;      // Set if the job has an external end.
  std::optional<SourceResolution> source_;
  std::optional<SinkResolution> sinks_;
  std::vector<ResolvedInput> sources_;  // For each input that has been resolved.
  uint64_t input_bytes_ = 0;
  std::optional<SnapshotImport> snapshot_;  // Set if the job continues one.
  std::optional<ShipmentLookup> lookup_;
  Shipment shipment_;
  bool planned_ = false;                // It waits for nodes to announce their releases.
  int64_t choosing_since_ns_ = kNever;  // Since when choose_rules() has been waiting.
  std::optional<JobOutputs> outputs_;
  std::optional<SpecWriter> spec_writer_;
  io::MetaCall committing_;  // the last one
  bool reserving_ = false, finished_ = false;
};
}  // namespace rs
