// Continues a job that has failed, was stopped, is waiting to retry a task, or has a stopped table. It reads the job's
// plan, amends it with the request, checks that the outputs still exist, stores the plan if it changed, and then
// restarts every process with one compare-and-swap of the record (L9). If the job changes meanwhile, it starts over.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "connectors/resolver.h"
#include "node/jobs/job_host.h"
#include "node/jobs/job_outputs.h"
#include "node/jobs/plan_amendment.h"
#include "node/jobs/service_client.h"
#include "node/jobs/shipment_lookup.h"

namespace rs {
class Resumption {
 public:
  using Done = std::function<void(StatusOr<JobAnswer>)>;
  enum class Command {
    kResume,  // A job that runs well succeeds only if the request changes nothing, so a repeat is safe.
    kSubmit,  // A named submission: it attaches to any job that has not ended, and reports a finished one.
  };
  Resumption(JobHost* host, std::string job, JobRequest request, Done done, Command command = Command::kResume);
  ~Resumption();  // A record that is being written may still be written.
  Resumption(const Resumption&) = delete;
  Resumption& operator=(const Resumption&) = delete;
  void step();  // After the loop was woken.

 private:
  struct Attempt {
    JobRecord seen;
    SubmittedJob plan;
    Uuid secret;
    bool has_stopped_table = false;
    std::vector<std::string> changes;
    Uuid amended_spec;  // Zero until the amended plan is being stored.
    std::optional<WholeFile> reading;
    std::optional<ShipmentLookup> lookup;
    std::optional<Resolver> checking;  // Set while it waits for the cluster.
    std::optional<JobOutputs> creating;
    std::optional<SpecWriter> writing;
  };
  void begin();
  void find_stopped_table();
  void look_up_shipment();
  void amend(const StatusOr<Shipment>& shipment);
  void attach(const Status& amended);
  void check_outputs();
  void store_plan();
  void swap();
  void start_over(const Status& last_resort);
  void remove_plan(std::function<void()> then);
  void finish(StatusOr<JobAnswer> answer);
  JobAnswer answer(const JobRecord& record, const char* outcome) const;
  std::string amended_name() const;
  const files::Deps& files() const { return host_.deps().files; }

  JobHost& host_;
  const std::string job_;
  const JobRequest request_;
  const Done done_;
  const Command command_;
  files::Calls calls_;
  ServiceClient client_;
  std::shared_ptr<Attempt> attempt_;  // A question to the leader holds it weakly, because it cannot be withdrawn.
  int attempts_ = 0;
  io::MetaCall committing_;  // The last one.
  bool starts_over_ = false, finished_ = false;
};
}  // namespace rs
