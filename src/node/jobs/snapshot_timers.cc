#include "node/jobs/snapshot_timers.h"

#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/time.h"

namespace rs {
namespace {
int64_t period_at(const SnapshotSchedule& schedule, int64_t wall_ns) {
  RS_CHECK(schedule.every_ms > 0, "the job has a schedule");
  return wall_ns / kMillisecond / static_cast<int64_t>(schedule.every_ms);
}
}  // namespace

void SnapshotTimers::add(const SubmittedJob& job, int64_t wall_ns) {
  if (job.snapshots.every_ms > 0) timers_.try_emplace(job.id, Timer{job.snapshots, period_at(job.snapshots, wall_ns)});
}

// A snapshot that is still being written when the next is due delays that one.
void SnapshotTimers::step(const KnownJobs& jobs, int64_t wall_ns) {
  std::erase_if(timers_, [&](const auto& timer) {
    const KnownJob* const known = jobs.find(timer.first);
    return known == nullptr || has_ended(known->record.state) || known->record.processes.at(0).node != options_.node;
  });
  for (auto& [job, timer] : timers_) {
    if (timer.child) {
      const io::ChildExit exit = timer.child->exit();
      if (!exit.exited) continue;
      if (exit.code != 0 || exit.signal != 0)
        log_event(LogLevel::kError, "a snapshot failed", {{"job", job}, {"reason", timer.child->stderr_tail()}});
      timer.child.reset();
    }
    if (const int64_t period = period_at(timer.schedule, wall_ns); std::exchange(timer.period, period) < period)
      start(job, &timer);
  }
}

void SnapshotTimers::start(const std::string& job, Timer* timer) {
  RS_CHECK(timer->child == nullptr, "a job takes one snapshot at a time");
  io::ChildSpec spec{.argv = {options_.own_path, "snapshot", "-q", "--cluster", options_.cluster, "--node",
                              options_.name, "--keep", std::to_string(timer->schedule.keep), job, timer->schedule.to},
                     .stderr_path = "/dev/null",
                     .working_directory = "/"};
  if (!options_.connections.empty()) spec.env.push_back("RAINSTORM_CONNECTIONS=" + options_.connections);
  StatusOr<std::unique_ptr<io::Child>> child = children_.start(spec);
  if (child.ok())
    timer->child = *std::move(child);
  else
    log_event(LogLevel::kError, "a snapshot failed", {{"job", job}, {"reason", std::string(child.status().message())}});
}
}  // namespace rs
