// Decides what a submission means, by its request id and its name: it repeats an earlier one, continues the job that
// has the name, or starts a new job (L10). If another submission gets in between, it decides again.
#pragma once
#include <functional>
#include <optional>

#include "node/jobs/connection_check.h"
#include "node/jobs/job_host.h"
#include "node/jobs/resumption.h"
#include "node/jobs/submission.h"

namespace rs {
class Admission {
 public:
  using Done = std::function<void(StatusOr<JobAnswer>)>;
  Admission(JobHost* host, JobRequest request, Done done);
  ~Admission();
  Admission(const Admission&) = delete;
  Admission& operator=(const Admission&) = delete;
  void step();  // After the loop was woken.

 private:
  void catch_up();
  void decide();
  void continue_job(const JobRecord& record);
  void start_job();
  void finish(StatusOr<JobAnswer> answer);

  JobHost& host_;
  const JobRequest request_;
  const StatusOr<RequestedJob> requested_;
  const Done done_;
  io::MetaCall catching_up_;
  bool decides_ = false;  // At the next step.
  std::optional<ConnectionCheck> check_;
  std::optional<Submission> submission_;
  std::optional<Resumption> resumption_;
};
}  // namespace rs
