// Removes a job that has ended. One transaction makes it final, hides it and frees its name; the leader then deletes
// its state and its record (job_cleanup.h). The answer waits a few seconds for that.
#pragma once
#include <functional>
#include <optional>
#include <string>

#include "node/jobs/job_host.h"

namespace rs {
class JobRemoval {
 public:
  using Done = std::function<void(StatusOr<JobAnswer>)>;
  JobRemoval(JobHost* host, std::string job, Done done);
  ~JobRemoval();
  JobRemoval(const JobRemoval&) = delete;
  JobRemoval& operator=(const JobRemoval&) = delete;
  void step();  // After the loop was woken.

 private:
  void hide();
  void finish(StatusOr<JobAnswer> answer);

  JobHost& host_;
  const std::string job_;
  const Done done_;
  io::MetaCall committing_;
  std::optional<JobAnswer> removed_;  // Set while it waits for the leader.
  int64_t until_ns_ = 0;
};
}  // namespace rs
