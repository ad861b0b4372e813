// The metric families of jobs and their stages in /metrics (docs/operating/monitoring.md). Only the leader exports
// them, so a sum over all nodes counts each job once.
#pragma once
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "api/job_service.h"
#include "api/metric_sheet.h"

namespace rs {
constexpr size_t kMaxExportedFailures = 100;  // Of the failed jobs, only the newest have a series.

// `jobs` are all jobs, oldest first. `metrics_of` returns null for a job of which the leader has no metrics.
using MetricsOfJob = std::function<const JobMetrics*(const std::string& job)>;
void measure_jobs(const std::vector<JobInfo>& jobs, const MetricsOfJob& metrics_of, MetricSheet* sheet);
}  // namespace rs
