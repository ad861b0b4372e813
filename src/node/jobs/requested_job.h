// Reads the job of a submission or an update, once, when the request arrives.
#pragma once
#include "api/job_service.h"
#include "base/status.h"
#include "plan/job.h"

namespace rs {
struct RequestedJob {
  JobSpec job;    // As the cluster runs it, with its query. Its local files have been replaced by their uploads.
  JobSpec typed;  // As the user wrote it, without a query. It is what people see, and what identifies a named job.
};

// The errors are those of a job's text, and kBadValue.
StatusOr<RequestedJob> read_requested_job(const JobRequest& request);
}  // namespace rs
