// Presents the job of `run --ui` or `--listen` as a cluster would. Each task counts as a process that reports to a
// private leader, so that the rates, the history and the diagnosis come from the same code as on a cluster. One thread
// uses it.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "api/job_service.h"
#include "base/time.h"
#include "control/leader.h"
#include "embedded/run.h"
#include "embedded/run_view.h"
#include "io/clock.h"
#include "node/jobs/job_monitor.h"

namespace rs {
class LocalJob final : public JobService {
 public:
  // The options and the clock must outlive it.
  LocalJob(const RunOptions& options, const RunView& view, io::Clock* clock);

  // Call it many times a second, because it samples what programs are doing. Returns true if info() has changed.
  bool observe(const RunView& view);
  JobInfo info() const { return answer(JobOrder::Kind::kList).jobs.at(0); }
  void end(const StatusOr<RunReport>& result);
  Status check_name(const std::string& job) const;  // kNoJob unless it is empty, or the id or name of this job.
  bool was_asked_within(int64_t ms) const { return asked_ns_ && clock_.now_ns() - *asked_ns_ < ms * kMillisecond; }
  bool has_shown_end() const { return has_shown_end_; }  // An answer has told a client how the job ended.

  std::unique_ptr<JobOperation> begin(const JobOrder& order) override;  // Only kList, kTasks and kMetrics.

 private:
  void take_plan(const RunView& view);
  void describe(const RunView::Segment& segment, bool is_first);
  void sample_programs(const RunView& view, int64_t now_ns);
  void report(const RunView& view, int64_t now_ns);
  void publish_record();
  JobAnswer answer(JobOrder::Kind kind) const;

  const RunOptions& options_;
  io::Clock& clock_;
  const std::vector<ClusterNode> nodes_;
  JobRecord record_;
  KnownJobs known_;
  io::Revision revision_;
  Leader leader_{io::Revision(1)};
  JobMonitor monitor_;
  std::vector<ProcessReport> described_;  // For all tasks, in the order of their segments.
  std::vector<int64_t> program_busy_ns_;  // For the program after each segment.
  uint64_t start_number_ = 0;             // See RunView.
  int64_t sampled_ns_ = 0, next_report_ns_ = 0;
  std::optional<int64_t> asked_ns_;
  bool has_shown_end_ = false;
};
}  // namespace rs
