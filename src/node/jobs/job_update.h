// Replaces the plan of a job between two epochs (docs/internals/design/updates.md#updates). The new plan is stored, and
// then one compare-and-swap names it as the next layout, which starts when the old plan has drained. The same swap
// resumes a job that is stopped or failing. Belongs to the node's loop.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/job_service.h"
#include "connectors/resolver.h"
#include "node/jobs/job_host.h"
#include "node/jobs/job_outputs.h"
#include "node/jobs/plan_amendment.h"
#include "node/jobs/service_client.h"
#include "node/jobs/shipment_lookup.h"
#include "node/jobs/sink_resolution.h"
#include "node/jobs/source_resolution.h"
#include "node/jobs/updated_plan.h"

namespace rs {
class PlanUpdate {
 public:
  using Done = std::function<void(StatusOr<JobAnswer>)>;
  PlanUpdate(JobHost* host, std::string job, JobRequest request, Done done);
  ~PlanUpdate();  // A swap that was sent may still happen.
  PlanUpdate(const PlanUpdate&) = delete;
  PlanUpdate& operator=(const PlanUpdate&) = delete;
  void step();  // Called after the loop was woken.

 private:
  // An input that the job already has, and that the planner wants resolved again (ClusterSetting::resolve).
  struct Inquiry {
    SourceSpec source;
    std::optional<SourceResolution> resolution;  // Set until there is an answer.
    StatusOr<AddedInput> answer = absl::UnavailableError("the source has not answered yet");
  };
  // Everything that is derived from one version of the record. It is discarded if another change comes first.
  struct Attempt {
    JobRecord seen;
    Uuid secret;
    UpdatedPlan plan;
    std::optional<SubmittedJob> amended;  // Replaces the current plan, so that a failing job can drain.
    Uuid next_spec, amended_spec;         // Zero until they are stored.
    std::vector<std::string> warnings;
    std::unique_ptr<WholeFile> reading;
    SubmittedJob current;
    AddedInputs inputs;
    std::optional<ExternalJob> external;     // For those.
    std::optional<SourceResolution> source;  // Set while one of them is resolved.
    std::optional<SinkResolution> sinks;     // Set while the sinks that the update adds are resolved.
    std::optional<Resolver> checking;        // Set while the outputs of an ended job are looked up.
    std::optional<JobOutputs> amended_outputs, next_outputs;
    std::optional<SpecWriter> amended_writer, next_writer;
    std::map<std::pair<size_t, bool>, Inquiry> inquiries;
    bool overtaken = false;
  };

  void begin(const JobRecord& record);
  void take_plan(SubmittedJob job);
  void resolve_sources();
  void describe();
  StatusOr<AddedInput> inquire(const JobSpec& job, size_t input, bool as_added);
  bool is_inquiring() const;
  void take_answers();
  ExternalJob external_of_inputs() const;
  AddedInput added_input(const SourceSpec& source, const FoundSource& found) const;
  ClusterSetting setting(size_t nodes);
  Status plan(const SubmittedJob& job);
  Status amend(const SubmittedJob& job);
  void check_outputs();
  void store_amended();
  void store_next();
  void resolve_sinks();
  void swap();
  void swap_again();
  void start_over();
  StatusOr<JobRecord> updated_record(JobRecord record) const;
  void finish(StatusOr<JobAnswer> answer);

  JobHost& host_;
  const std::string job_;
  const JobRequest request_;
  const StatusOr<RequestedJob> requested_;
  const Done done_;
  const int64_t begun_ns_;
  files::Calls calls_;
  ServiceClient client_;
  ShipmentLookup lookup_;
  std::optional<Shipment> shipment_;
  std::unique_ptr<Attempt> attempt_;
  io::MetaCall committing_;
  bool finished_ = false;
  std::shared_ptr<std::optional<JobAnswer>> state_keys_;  // Set while the leader is asked for them.
};

// Gives up the update of a job, unless it has taken effect (V5).
void cancel_update(JobHost* host, const std::string& job, const PlanUpdate::Done& done);
}  // namespace rs
