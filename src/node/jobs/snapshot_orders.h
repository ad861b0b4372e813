// What a client needs from a node to take a snapshot (docs/internals/design/updates.md#snapshots-of-jobs). Belongs to
// the node's loop.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control/job_record.h"
#include "node/files/log_chain.h"
#include "node/jobs/job_host.h"

namespace rs {
// Answers JobOrder::Kind::kTaskLogs. It changes nothing that a task could notice.
class TaskLogListing {
 public:
  TaskLogListing(JobHost* host, const std::string& job, JobHost::Answered done);
  void step();

 private:
  void list(const SubmittedJob& job);
  void finish(StatusOr<JobAnswer> answer);

  JobHost& host_;
  JobHost::Answered done_;  // Null once it has been called.
  const int64_t until_ns_;
  JobRecord record_;
  JobTaskLogs found_;
  // It is shared with a callback, because the leader may answer after this object is gone.
  std::shared_ptr<std::optional<uint64_t>> committed_ = std::make_shared<std::optional<uint64_t>>();
  std::unique_ptr<WholeFile> reading_;
  std::vector<std::unique_ptr<files::LogChain>> chains_;
};

// Answers JobOrder::Kind::kStopForSnapshot as soon as the record has the request.
void stop_for_snapshot(JobHost* host, const std::string& job, const JobHost::Answered& done);

// Fails for a job that was stopped for a snapshot, because another job may be continuing its output.
Status check_not_handed_over(const JobRecord& record);

// The last epoch that all processes have reported as committed, or 0 if one has not reported.
uint64_t committed_epoch(const std::vector<const ProcessReport*>& reports);
}  // namespace rs
