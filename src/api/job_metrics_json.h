// The JSON form of a job's metrics (docs/api/openapi.yaml).
#pragma once
#include "api/job_service.h"
#include "api/json.h"

namespace rs {
// Returns every member of the answer of GET /api/v1/jobs/{job}/metrics except "job".
Json metrics_json(const JobInfo& job, const JobMetrics& metrics);
}  // namespace rs
